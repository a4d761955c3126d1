package dev.triptych.datasets;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.Setting;
import dev.triptych.core.Suggestion;
import dev.triptych.core.data.ExampleGenerator;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A generated data set, written {@code synthetic:KIND,key=value,…}. {@link Kind} has the kinds,
 * what they are and the keys they know.
 *
 * @param kind which
 * @param values of all keys of the kind: Long for whole numbers, else Double
 */
public record SyntheticSpec(Kind kind, Map<String, Number> values) {
  /** What a spec starts with. */
  public static final String PREFIX = "synthetic:";

  private static final long MAX_ROWS = 1L << 40;
  private static final int MAX_FEATURES = Integer.MAX_VALUE - 8;

  private static final double MAX_MULTIPLICATIONS = 1e9;

  public SyntheticSpec {
    values = Map.copyOf(values);
  }

  /** Kinds of generated data. */
  public enum Kind implements OptionName {
    CLICKLOG(
        "click log: each row has one feature of each of NONZEROS fields, drawn by Zipf's law (r^-1.1);"
            + " clicks (+1, about a quarter) follow a logistic model of known weights",
        "rows,test,features,nonzeros,seed"),
    GAUSSIAN(
        "dense correlated normal features with the condition number CONDITION; labels w.x + NOISE z,"
            + " or -1 and +1 by a logistic model (classes=2)",
        "rows,test,features,condition,noise,classes,seed"),
    HETEROGENEOUS(
        "GROUPS dense clusters at the distance SHIFT from the origin, nine tenths of each"
            + " with one label: with %s by-label the data is non-IID".formatted(Setting.PARTITION),
        "rows,test,features,groups,shift,seed"),
    INTERACTIONS(
        "one feature of each of GROUPS fields; labels depend on pairs of features only,"
            + " following a factorization machine of rank 4; -1 and +1, or real with NOISE z"
            + " (classes=1)",
        "rows,test,features,groups,noise,classes,seed"),
    RATINGS(
        "ratings of USERS and ITEMS: 3.5 + biases + a product of FACTORS numbers each + NOISE z, so that"
            + " the best reachable RMSE is NOISE; for %s mf".formatted(Setting.PROBLEM),
        "rows,test,users,items,factors,noise,seed");

    private final String description;
    private final List<String> keys;

    Kind(String description, String keys) {
      this.description = description;
      this.keys = List.of(keys.split(","));
    }

    /** What it is, in one line; keys in capital letters. */
    public String description() {
      return description;
    }
  }

  /**
   * Reads {@code synthetic:KIND,key=value,…}, with or without {@value #PREFIX}; what is not said
   * has a default.
   *
   * @throws InvalidInputException naming the key, with the nearest one that exists
   */
  public static SyntheticSpec parse(String text) {
    String[] parts = text.replaceFirst("^" + PREFIX, "").split(",", -1);
    String spec = PREFIX + parts[0];
    List<String> kinds = Arrays.stream(Kind.values()).map(Kind::optionName).toList();
    requireKnown(spec, "kind", parts[0], kinds);
    Kind kind = Kind.values()[kinds.indexOf(parts[0])];
    Map<String, String> said = new HashMap<>();
    for (int i = 1; i < parts.length; i++) {
      String[] keyAndValue = parts[i].split("=", 2);
      String key = keyAndValue[0];
      requireKnown(spec, "key", key, kind.keys);
      require(keyAndValue.length == 2, "%s: expected %s=VALUE, got \"%s\"", spec, key, key);
      require(said.put(key, keyAndValue[1]) == null, "%s: %s is given twice", spec, key);
    }
    return new Reader(kind, said, new HashMap<>()).read();
  }

  private static void requireKnown(String spec, String what, String got, List<String> known) {
    require(
        known.contains(got),
        "%s: unknown %s \"%s\"%s (known: %s)",
        spec,
        what,
        got,
        Suggestion.of(got, known),
        String.join(", ", known));
  }

  /** n. */
  public long rows() {
    return whole("rows");
  }

  /** Rows of the test set, which are the rows n, n+1, … */
  public long testRows() {
    return whole("test");
  }

  /** Whether it is rated what users think of items. */
  public boolean isRatings() {
    return kind == Kind.RATINGS;
  }

  /** Whether labels are −1 and +1. */
  public boolean isBinary() {
    return switch (kind) {
      case CLICKLOG, HETEROGENEOUS -> true;
      case GAUSSIAN, INTERACTIONS -> whole("classes") == 2;
      case RATINGS -> false;
    };
  }

  /** A whole number of the spec. */
  public long whole(String key) {
    return Objects.requireNonNull(values.get(key), key).longValue();
  }

  /** A number of the spec. */
  private double real(String key) {
    return Objects.requireNonNull(values.get(key), key).doubleValue();
  }

  /** The data: rows 0 to {@link #rows} − 1 for training, the next {@link #testRows} for testing. */
  public ExampleGenerator generator() {
    long seed = whole("seed");
    return switch (kind) {
      case CLICKLOG -> new ClickLog(count("features"), count("nonzeros"), seed);
      case GAUSSIAN ->
          new Gaussian(count("features"), real("condition"), real("noise"), isBinary(), seed);
      case HETEROGENEOUS ->
          new Heterogeneous(count("features"), count("groups"), real("shift"), seed);
      case INTERACTIONS ->
          new Interactions(count("features"), count("groups"), real("noise"), isBinary(), seed);
      case RATINGS ->
          new LowRankRatings(count("users"), count("items"), count("factors"), real("noise"), seed);
    };
  }

  /** Returns the optimal objective of least squares, if it is unique and quick to compute. */
  public @Nullable Double leastSquaresOptimum(double lambda) {
    double d = kind == Kind.GAUSSIAN ? whole("features") : Double.POSITIVE_INFINITY;
    boolean isQuick = d <= rows() && rows() * d * d <= MAX_MULTIPLICATIONS;
    return isQuick ? LeastSquares.solve(generator(), rows(), lambda).objective() : null;
  }

  private int count(String key) {
    return Math.toIntExact(whole(key));
  }

  /** The spec in full, as {@link #parse} reads it. */
  public String text() {
    return kind.keys.stream()
        .map(key -> key + "=" + values.get(key))
        .collect(Collectors.joining(",", PREFIX + kind.optionName() + ",", ""));
  }

  /**
   * Makes numbers of what was said.
   *
   * @param said by key, as text
   * @param values filled by key
   */
  private record Reader(Kind kind, Map<String, String> said, Map<String, Number> values) {
    SyntheticSpec read() {
      switch (kind) {
        case CLICKLOG -> {
          rows(20_000);
          long features = whole("features", 2_000, 1, MAX_FEATURES);
          whole("nonzeros", Math.min(20, features), 1, features);
        }
        case GAUSSIAN -> {
          rows(10_000);
          whole("features", 50, 1, MAX_FEATURES);
          real("condition", 10, 1, 1e12);
          real("noise", 0.1, 0, 1e6);
          whole("classes", 1, 1, 2);
        }
        case HETEROGENEOUS -> {
          rows(10_000);
          whole("features", 50, 1, MAX_FEATURES);
          whole("groups", 4, 2, 1_000_000);
          real("shift", 2, 0, 1e6);
        }
        case INTERACTIONS -> {
          rows(10_000);
          long features = whole("features", 50, 2, MAX_FEATURES);
          whole("groups", Math.min(4, features), 2, features);
          real("noise", 0.1, 0, 1e6);
          whole("classes", 2, 1, 2);
        }
        case RATINGS -> {
          long pairs = whole("users", 600, 1, MAX_FEATURES) * whole("items", 300, 1, MAX_FEATURES);
          long wanted = rows(Math.min(50_000, Math.max(1, pairs / 2)));
          require(
              wanted <= pairs,
              "%s%s: expected at most %s rows and test rows, one for each user and item, got %s",
              PREFIX,
              kind.optionName(),
              pairs,
              wanted);
          whole("factors", 5, 1, 10_000);
          real("noise", 0.5, 0, 1e6);
        }
      }
      whole("seed", 1, Long.MIN_VALUE, Long.MAX_VALUE);
      return new SyntheticSpec(kind, values);
    }

    /** How many there are with the test rows. */
    private long rows(long ifAbsent) {
      long rows = whole("rows", ifAbsent, 1, MAX_ROWS);
      return rows + whole("test", Math.max(1, rows / 4), 0, MAX_ROWS);
    }

    private long whole(String key, long ifAbsent, long min, long max) {
      return read(key, ifAbsent, min, max, Long::valueOf, "a whole number");
    }

    private void real(String key, double ifAbsent, double min, double max) {
      read(key, ifAbsent, min, max, Double::valueOf, "a number");
    }

    private <N extends Number & Comparable<N>> N read(
        String key, N ifAbsent, N min, N max, Function<String, N> parser, String what) {
      String text = said.get(key);
      N value = ifAbsent;
      if (text != null) {
        try {
          value = parser.apply(text);
        } catch (NumberFormatException e) {
          value = null;
        }
        // NaN is above every number here.
        if (value == null || value.compareTo(min) < 0 || value.compareTo(max) > 0) {
          throw new InvalidInputException(
              "%s%s: %s: expected %s from %s to %s, got \"%s\""
                  .formatted(PREFIX, kind.optionName(), key, what, min, max, text));
        }
      }
      values.put(key, value);
      return value;
    }
  }
}
