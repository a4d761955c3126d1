package dev.triptych.testing;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.appender.AbstractAppender;
import org.apache.logging.log4j.core.config.LoggerConfig;
import org.apache.logging.log4j.core.config.Property;

/**
 * Collects all errors, and the warnings of Triptych and of Spark's network library, which tests
 * normally turn off.
 */
public final class ProblemLog extends AbstractAppender implements AutoCloseable {
  private final LoggerContext context = (LoggerContext) LogManager.getContext(false);
  private final LoggerConfig network =
      context.getConfiguration().getLoggerConfig("org.apache.spark.network");
  private final LoggerConfig root = context.getConfiguration().getRootLogger();
  private final Level previous = network.getLevel();
  private final List<String> lines = new CopyOnWriteArrayList<>();

  public ProblemLog() {
    super("problem-log", null, null, true, Property.EMPTY_ARRAY);
    start();
    root.addAppender(this, Level.WARN, null);
    network.setLevel(Level.WARN);
    context.updateLoggers();
  }

  @Override
  public void append(LogEvent event) {
    lines.add(event.getLevel() + " " + event.getMessage().getFormattedMessage());
  }

  /** Returns level and message of each event so far. */
  public List<String> lines() {
    return lines;
  }

  @Override
  public void close() {
    root.removeAppender(getName());
    network.setLevel(previous);
    context.updateLoggers();
    stop();
  }
}
