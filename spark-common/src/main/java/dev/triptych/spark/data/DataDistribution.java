package dev.triptych.spark.data;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;

/**
 * How examples are dealt to the workers.
 *
 * @param kind the way
 * @param alpha α of {@link Kind#DIRICHLET}, positive; else 0
 */
public record DataDistribution(Kind kind, double alpha) {
  /** The ways of dealing. */
  public enum Kind {
    /** A seeded shuffle: every worker sees a random sample. */
    IID,
    /** Sorted by label and cut into slices: workers see different labels. */
    BY_LABEL,
    /** Each worker's shares of the labels are drawn from a Dirichlet distribution. */
    DIRICHLET
  }

  /** A random sample for every worker. */
  public static final DataDistribution IID = new DataDistribution(Kind.IID, 0);

  /** Different labels on different workers. */
  public static final DataDistribution BY_LABEL = new DataDistribution(Kind.BY_LABEL, 0);

  private static final String DIRICHLET = "dirichlet:";

  public DataDistribution {
    require(
        kind == Kind.DIRICHLET ? alpha > 0 && alpha <= 1e6 : alpha == 0,
        "%s dirichlet:ALPHA: expected a number above 0 and at most 1e6, got %s",
        Setting.PARTITION,
        alpha);
  }

  /**
   * Shares of labels drawn from a Dirichlet distribution with concentration α.
   *
   * @throws InvalidInputException if α is not positive
   */
  public static DataDistribution dirichlet(double alpha) {
    return new DataDistribution(Kind.DIRICHLET, alpha);
  }

  /** As {@link #parse} reads it. */
  @Override
  public String toString() {
    return switch (kind) {
      case IID -> "iid";
      case BY_LABEL -> "by-label";
      case DIRICHLET -> DIRICHLET + alpha;
    };
  }

  /**
   * Reads {@code iid}, {@code by-label} or {@code dirichlet:ALPHA}.
   *
   * @throws InvalidInputException if there is no such way
   */
  public static DataDistribution parse(String text) {
    if (text.equals("iid")) {
      return IID;
    }
    if (text.equals("by-label")) {
      return BY_LABEL;
    }
    if (text.startsWith(DIRICHLET)) {
      try {
        return dirichlet(Double.parseDouble(text.substring(DIRICHLET.length())));
      } catch (NumberFormatException e) {
        // Reported below.
      }
    }
    throw InvalidInputException.of(
        null, "%s: expected iid, by-label or dirichlet:ALPHA, got \"%s\"", Setting.PARTITION, text);
  }
}
