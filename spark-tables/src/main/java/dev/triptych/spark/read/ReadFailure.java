package dev.triptych.spark.read;

import dev.triptych.core.InvalidInputException;
import java.io.IOException;
import java.net.URI;
import java.util.function.Supplier;
import org.apache.spark.SparkException;
import org.apache.spark.rdd.InputFileBlockHolder;

/** Describes a file that a task could not read. The task must fail, so that Spark retries it. */
public final class ReadFailure {
  private ReadFailure() {}

  /** Throws a one-line error if {@code e} came from reading the task's current file. */
  public static void throwIfUnreadable(Exception e) {
    throwIfInvalid(e);
    String file = InputFileBlockHolder.getInputFilePath().toString();
    // Scala throws checked exceptions undeclared, and Spark wraps what a reader throws.
    if (!file.isEmpty() && (e instanceof IOException || e instanceof SparkException)) {
      throw InvalidInputException.because(
          DataFiles.shown(URI.create(file)) + ": cannot be read",
          e.getCause() == null ? e : e.getCause());
    }
  }

  /**
   * Runs Spark jobs, and rethrows an {@link InvalidInputException} from a task without Spark's
   * wrapper.
   */
  public static <T> T unwrapped(Supplier<T> jobs) {
    try {
      return jobs.get();
    } catch (Exception e) {
      throwIfInvalid(e);
      throw e;
    }
  }

  /** Throws the first {@link InvalidInputException} among an exception and its causes. */
  static void throwIfInvalid(Exception e) {
    for (Throwable cause = e; cause != null; cause = cause.getCause()) {
      if (cause instanceof InvalidInputException invalid) {
        throw invalid;
      }
    }
  }
}
