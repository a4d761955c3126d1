package dev.triptych.ml;

import dev.triptych.core.training.TrainingRun;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import scala.None$;
import scala.Option;

/**
 * A model's training summary, made when somebody asks for it: MLlib plans two queries for one,
 * which takes longer than training on small data. Making it reads no data. It does not travel with
 * the model. Thread-safe.
 */
final class LaterSummary<S> extends Option<S> {
  private static final long serialVersionUID = 1L;

  final transient TrainingRun run;
  private transient @Nullable Supplier<S> maker;
  private transient @Nullable S summary;

  /**
   * As a model's {@code setSummary} wants it.
   *
   * @param run behind it, for {@link RunSummary#of}
   */
  LaterSummary(Supplier<S> maker, TrainingRun run) {
    this.maker = maker;
    this.run = run;
  }

  @Override
  public synchronized S get() {
    Supplier<S> asked = maker;
    if (asked != null) {
      S made = asked.get();
      RunSummary.remember(made, run);
      summary = made;
      maker = null; // holds the data set's plan
    }
    return Objects.requireNonNull(
        summary, "the summary is only available in the process that fitted the model");
  }

  private Object writeReplace() {
    return None$.MODULE$;
  }

  @Override
  public int productArity() {
    return 1;
  }

  @Override
  public Object productElement(int n) {
    return get();
  }

  @Override
  public boolean canEqual(Object that) {
    return that instanceof Option;
  }
}
