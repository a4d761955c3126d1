package dev.triptych.ml.training;

import java.io.PrintStream;
import java.util.Locale;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkContext$;
import org.jspecify.annotations.Nullable;

/** Where progress appears, and how a line is redrawn there. */
enum ProgressOutput {
  /** The terminal clips the line, and a log message starts at its beginning. */
  TERMINAL("\r\033[?7l%s\033[K\033[?7h\r", "\r\033[K"),
  /** The kernel forwards the JVM's standard error. */
  JUPYTER("\r%-100s\r", "\r" + " ".repeat(100) + "\r"),
  /** Overwrites as Jupyter does, but a later {@code %html} must begin a line. */
  ZEPPELIN("\r%-100s", "\r" + " ".repeat(100) + "\n"),
  LOG("", ""),
  /** Only the log at INFO. */
  OFF("", "");

  private static final String SWITCH = "spark.ui.showConsoleProgress";

  /** Set by Python, which starts the JVM with a pipe as its input and so without a console. */
  private static final String PYTHON_PROPERTY = "triptych.progressOutput";

  private final String line;
  private final String erasure;

  ProgressOutput(String line, String erasure) {
    this.line = line;
    this.erasure = erasure;
  }

  @SuppressWarnings("SystemConsoleNull") // Only JDK 22 to 24, which are not supported, differ.
  static ProgressOutput detect() {
    SparkContext spark = activeContext();
    if (spark != null && !spark.conf().getBoolean(SWITCH, true)) {
      return OFF;
    } else if (System.getProperty("sun.java.command", "").contains("org.apache.zeppelin.")) {
      return ZEPPELIN;
    }
    String ofPython = System.getProperty(PYTHON_PROPERTY, "");
    boolean isTerminal =
        (System.console() != null || ofPython.equals("terminal"))
            && System.getenv("CI") == null
            && !"dumb".equals(System.getenv("TERM"));
    return ofPython.equals("jupyter") ? JUPYTER : isTerminal ? TERMINAL : LOG;
  }

  static @Nullable SparkContext activeContext() {
    var active = SparkContext$.MODULE$.getActive();
    return active.isDefined() ? active.get() : null;
  }

  boolean redraws() {
    return !line.isEmpty();
  }

  /** Zeppelin's Scala interpreter leads only standard output to the paragraph. */
  PrintStream stream() {
    return this == ZEPPELIN ? System.out : System.err;
  }

  String drawing(String text) {
    return String.format(Locale.ROOT, line, text);
  }

  String erasure() {
    return erasure;
  }

  /** Returns the seconds between two lines of a task that has lasted so long. */
  double interval(double seconds) {
    return switch (this) {
      case TERMINAL, JUPYTER -> 0.5;
      // Zeppelin keeps overwritten lines too, and cuts a paragraph's output off after 100 kB.
      case ZEPPELIN -> Math.max(1, seconds / 30);
      case LOG, OFF -> 30;
    };
  }
}
