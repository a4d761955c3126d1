package dev.triptych.spark.table;

import dev.triptych.spark.read.DecimalMark;
import dev.triptych.spark.read.RawTable.Notation;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * Everything that was learned about the training input and is needed to encode other rows in the
 * same way.
 *
 * @param columns all columns of the training table, for matching a file that has no header
 * @param classes label values by class index, the positive class last; empty for regression
 * @param features in the order of the model's features; hashed columns come last
 * @param numHashed number of features that the hashed columns share
 * @param indexBase index of the first feature in LIBSVM files
 * @param exposure the column that a Poisson model's rate is multiplied by, or an empty string
 */
public record InputSchema(
    List<String> columns,
    boolean hasHeader,
    String label,
    List<String> classes,
    List<FeatureColumn> features,
    int numHashed,
    DecimalMark decimal,
    List<String> missingValues,
    int indexBase,
    String exposure,
    Notation notation) {
  /** By MLlib's convention, a vector column of this name holds all features. */
  static final String FEATURES = "features";

  public InputSchema {
    columns = List.copyOf(columns);
    classes = List.copyOf(classes);
    features = List.copyOf(features);
    missingValues = List.copyOf(missingValues);
  }

  /** Creates a schema without an exposure, of files in the usual notation. */
  public InputSchema(
      List<String> columns,
      boolean hasHeader,
      String label,
      List<String> classes,
      List<FeatureColumn> features,
      int numHashed,
      DecimalMark decimal,
      List<String> missingValues,
      int indexBase) {
    this(
        columns,
        hasHeader,
        label,
        classes,
        features,
        numHashed,
        decimal,
        missingValues,
        indexBase,
        "",
        Notation.USUAL);
  }

  /** Describes LIBSVM or generated data, with the columns that Spark's LIBSVM reader produces. */
  public static InputSchema ofVectors(int numFeatures, List<String> classes, int indexBase) {
    return new InputSchema(
        List.of("label", FEATURES),
        true,
        "label",
        classes,
        List.of(FeatureColumn.of(FEATURES, FeatureColumn.Kind.VECTOR, numFeatures)),
        0,
        DecimalMark.POINT,
        List.of(),
        indexBase);
  }

  /** Describes generated ratings. */
  public static InputSchema ofRatings() {
    return new InputSchema(
        List.of("user", "item", "rating"),
        true,
        "rating",
        List.of(),
        Stream.of("user", "item")
            .map(name -> FeatureColumn.of(name, FeatureColumn.Kind.INTEGER_ID, 1))
            .toList(),
        0,
        DecimalMark.POINT,
        List.of(),
        1);
  }

  /** Returns the schema of a model whose predictions do not estimate the label. */
  public InputSchema withoutLabel() {
    return new InputSchema(
        columns,
        hasHeader,
        "",
        classes,
        features,
        numHashed,
        decimal,
        missingValues,
        indexBase,
        exposure,
        notation);
  }

  public int numFeatures() {
    return features.stream().mapToInt(FeatureColumn::size).reduce(numHashed, Math::addExact);
  }

  /** Returns the features that are the input's own numbers, rather than codes that we made. */
  public BitSet featuresWithUnits() {
    BitSet found = new BitSet();
    int first = 0;
    for (FeatureColumn column : features) {
      FeatureColumn.Kind kind = column.kind();
      found.set(
          first,
          first + column.size(),
          kind == FeatureColumn.Kind.NUMERIC
              || kind == FeatureColumn.Kind.ARRAY
              || kind == FeatureColumn.Kind.VECTOR);
      first += column.size();
    }
    return found;
  }

  /** Returns whether the features are the input's numbers as they stand. */
  public boolean hasOnlyNumbers() {
    return exposure.isEmpty()
        && features.stream()
            .map(FeatureColumn::kind)
            .noneMatch(
                kind ->
                    kind.isCategorical() || kind.hasParts() || kind == FeatureColumn.Kind.LEVELS);
  }

  /** Returns whether all features come from one column called {@code features}. */
  public boolean hasFeaturesColumn() {
    return features.size() == 1 && features.get(0).name().equals(FEATURES);
  }

  /** Returns the name of an output column, prefixed if the input has a column of that name. */
  public String outputName(String name) {
    return columns.stream().anyMatch(name::equalsIgnoreCase)
        ? outputName("triptych_" + name)
        : name;
  }
}
