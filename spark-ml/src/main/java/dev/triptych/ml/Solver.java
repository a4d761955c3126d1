package dev.triptych.ml;

import dev.triptych.core.training.Decision;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.spark.sql.Dataset;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How an estimator fits one dataset: with a plan, or by MLlib. Internal; public for the
 * subpackages.
 *
 * @param model trains the model
 * @param plan describes that training without doing it
 */
public record Solver<M>(Supplier<M> model, Supplier<List<Decision>> plan) {
  private static final Logger LOG = LoggerFactory.getLogger(Solver.class);

  /** Leaves the fit to MLlib's own estimator. */
  public static <M> Solver<M> mllib(ModeParams<?> params, String reason, Supplier<M> model) {
    List<Decision> plan = List.of(new Decision("Solver", "MLlib", reason));
    return new Solver<>(
        () -> {
          log(params, plan);
          IgnoredParams.warnForMllib(params);
          return model.get();
        },
        () -> plan);
  }

  static void log(ModeParams<?> params, List<Decision> plan) {
    LOG.info("{}: training plan\n{}", params.uid(), Decision.text(plan));
  }

  /** Returns the solver that turns this one's result into another. */
  public <N> Solver<N> map(Function<M, N> convert) {
    return new Solver<>(() -> convert.apply(model.get()), plan);
  }

  /** Fits, and closes the rows. */
  public static <R extends AutoCloseable, M> M fit(
      Dataset<?> dataset, R rows, Function<R, Solver<M>> choose) {
    return with(dataset, rows, open -> choose.apply(open).model.get());
  }

  /** Returns the plan as text, and closes the rows. */
  public static <R extends AutoCloseable, M> String explain(
      Dataset<?> dataset, R rows, Function<R, Solver<M>> choose) {
    return with(dataset, rows, open -> Decision.text(choose.apply(open).plan.get()));
  }

  /** Makes the dataset's session the active one, so that its credentials reach the checkpoints. */
  static <R extends AutoCloseable, T> T with(Dataset<?> dataset, R rows, Function<R, T> action) {
    try (rows) {
      return dataset.sparkSession().withActive(() -> action.apply(rows));
    } catch (Exception e) {
      throw ParamNames.rethrow(e);
    }
  }
}
