package dev.triptych.experiment;

import dev.triptych.datasets.SyntheticSpec;
import dev.triptych.spark.data.DataDistribution;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.table.ColumnOptions;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The data, and the objective to minimize on it. A null component is detected or unused.
 *
 * @param data a catalog name, a path, a table or a generator
 * @param shownName {@code data} without secrets
 * @param validationData the rows that {@code --validation} names, unless it is a share
 * @param isImplicit whether the ratings of a matrix factorization are implicit feedback
 * @param numClasses of softmax, if the data may lack some
 * @param fitsDefaults false if the run resumes a checkpoint whose objective has fixed defaults
 * @param details the options that change the objective, for {@code runs.json}
 */
public record ProblemSpec(
    String data,
    String shownName,
    @Nullable String test,
    @Nullable String validationData,
    @Nullable Double validationShare,
    ModelSpec model,
    ReadOptions reading,
    ColumnOptions columns,
    @Nullable Double holdoutShare,
    boolean isHoldoutRandom,
    @Nullable Boolean isImplicit,
    @Nullable String classWeights,
    @Nullable String scale,
    @Nullable Integer numFeatures,
    @Nullable Integer numClasses,
    DataDistribution partition,
    boolean fitsDefaults,
    Map<String, String> details) {
  public ProblemSpec {
    details = Collections.unmodifiableMap(new LinkedHashMap<>(details));
  }

  public boolean isGenerated() {
    return data.startsWith(SyntheticSpec.PREFIX);
  }

  /** Returns true if the user asked for validation rows. */
  boolean hasValidation() {
    return validationData != null || (validationShare != null && validationShare > 0);
  }
}
