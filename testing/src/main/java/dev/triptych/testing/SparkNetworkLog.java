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

/** Collects the warnings and errors of Spark's network library, which tests normally turn off. */
public final class SparkNetworkLog extends AbstractAppender implements AutoCloseable {
  private final LoggerContext context = (LoggerContext) LogManager.getContext(false);
  private final LoggerConfig logger =
      context.getConfiguration().getLoggerConfig("org.apache.spark.network");
  private final Level previous = logger.getLevel();
  private final List<String> lines = new CopyOnWriteArrayList<>();

  public SparkNetworkLog() {
    super("spark-network-log", null, null, true, Property.EMPTY_ARRAY);
    start();
    logger.addAppender(this, Level.WARN, null);
    logger.setLevel(Level.WARN);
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
    logger.removeAppender(getName());
    logger.setLevel(previous);
    context.updateLoggers();
    stop();
  }
}
