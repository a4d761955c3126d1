package dev.triptych.ml.tuning;

import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.PipelineStage;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;

/** A pipeline stage that is fitted once per fold, when a candidate first needs it. Thread-safe. */
final class SharedStage {
  /**
   * The rows of a fold after some stages.
   *
   * @param stages fitted on the training rows alone
   */
  record Output(List<Transformer> stages, Dataset<Row> training, Dataset<Row> validation) {}

  private final Supplier<Output> fit;
  private @Nullable Output output;

  private SharedStage(Supplier<Output> fit) {
    this.fit = fit;
  }

  /** Returns the start of the pipeline. */
  static SharedStage root(Dataset<Row> training, Dataset<Row> validation) {
    return new SharedStage(() -> new Output(List.of(), training, validation));
  }

  /** Returns a stage that reads this one's output. */
  SharedStage then(PipelineStage stage, ParamMap params) {
    return new SharedStage(
        () -> {
          Output input = output();
          Transformer fitted =
              stage instanceof Estimator<?> estimator
                  ? estimator.fit(input.training, params)
                  : ((Transformer) stage).copy(params);
          return new Output(
              Stream.concat(input.stages.stream(), Stream.of(fitted)).toList(),
              fitted.transform(input.training),
              fitted.transform(input.validation, params));
        });
  }

  synchronized Output output() {
    output = Objects.requireNonNullElseGet(output, fit);
    return output;
  }
}
