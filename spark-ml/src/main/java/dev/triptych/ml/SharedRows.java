package dev.triptych.ml;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.commons.lang3.function.Failable;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.catalyst.plans.logical.SubqueryAlias;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Lets several fits read, pack and summarize a dataset once. Fits on {@link #dataset()} share that
 * work until this is closed; fits on the original dataset do not. Thread-safe.
 */
public final class SharedRows implements AutoCloseable {
  private static final Map<String, SharedRows> OPEN = new ConcurrentHashMap<>();

  // Marks the query plan, because Predictor.fit passes a new Dataset on to train.
  private final String alias = Identifiable.randomUID("shared");

  private final Dataset<Row> dataset;
  private final List<AutoCloseable> caches = new ArrayList<>();
  private boolean isClosed;

  private SharedRows(Dataset<Row> dataset) {
    this.dataset = dataset.alias(alias);
  }

  /** Starts sharing; runs no Spark job. */
  public static SharedRows of(Dataset<?> dataset) {
    SharedRows shared = new SharedRows(dataset.toDF());
    OPEN.put(shared.alias, shared);
    return shared;
  }

  /** Fits one model for each param map. */
  public static <M extends Model<M>> Seq<M> fit(
      Estimator<M> estimator, Dataset<?> dataset, Seq<ParamMap> paramMaps) {
    try (SharedRows shared = of(dataset)) {
      List<M> models =
          CollectionConverters.asJava(paramMaps).stream()
              .map(params -> estimator.fit(shared.dataset, params))
              .toList();
      return CollectionConverters.asScala(models).toList();
    }
  }

  /** Returns the dataset to pass to {@code fit}. */
  public Dataset<Row> dataset() {
    return dataset;
  }

  /**
   * Returns a cache of the dataset's rows that suits a fit, or null if the dataset is not shared.
   * It is closed when the sharing ends.
   */
  public static <C extends AutoCloseable> @Nullable C cache(
      Dataset<?> dataset, Class<C> kind, Predicate<C> suits, Supplier<C> create) {
    SharedRows shared = find(dataset);
    return shared == null ? null : shared.cache(kind, suits, create);
  }

  private synchronized <C extends AutoCloseable> @Nullable C cache(
      Class<C> kind, Predicate<C> suits, Supplier<C> create) {
    if (isClosed) {
      return null;
    }
    for (AutoCloseable cache : caches) {
      if (kind.isInstance(cache) && suits.test(kind.cast(cache))) {
        return kind.cast(cache);
      }
    }
    C created = create.get();
    caches.add(created);
    return created;
  }

  private static @Nullable SharedRows find(Dataset<?> dataset) {
    LogicalPlan plan = dataset.queryExecution().analyzed();
    while (plan instanceof Project || plan instanceof Filter) {
      plan = plan.children().head();
    }
    return plan instanceof SubqueryAlias marked ? OPEN.get(marked.alias()) : null;
  }

  /** Releases the cached rows. */
  @Override
  public synchronized void close() {
    isClosed = true;
    OPEN.remove(alias);
    if (!dataset.sparkSession().sparkContext().isStopped()) {
      caches.forEach(cache -> Failable.run(cache::close));
    }
    caches.clear();
  }
}
