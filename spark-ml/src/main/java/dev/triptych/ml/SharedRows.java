package dev.triptych.ml;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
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
  private final List<DatasetRows> loaded = new ArrayList<>();
  private final Map<Class<?>, AutoCloseable> caches = new HashMap<>();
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

  /** Returns the owner of the wanted rows' cache, or null if the dataset is not shared. */
  static @Nullable DatasetRows load(Dataset<?> dataset, DatasetRows wanted) {
    SharedRows shared = find(dataset);
    return shared == null ? null : shared.load(wanted);
  }

  /**
   * Returns the cache of an estimator's own kind of rows, which is closed when the sharing ends, or
   * null if the dataset is not shared.
   */
  public static <C extends AutoCloseable> @Nullable C cache(
      Dataset<?> dataset, Class<C> kind, Supplier<C> create) {
    SharedRows shared = find(dataset);
    return shared == null ? null : kind.cast(shared.cache(kind, create));
  }

  private synchronized @Nullable AutoCloseable cache(
      Class<?> kind, Supplier<? extends AutoCloseable> create) {
    return isClosed ? null : caches.computeIfAbsent(kind, unused -> create.get());
  }

  private static @Nullable SharedRows find(Dataset<?> dataset) {
    LogicalPlan plan = dataset.queryExecution().analyzed();
    while (plan instanceof Project || plan instanceof Filter) {
      plan = plan.children().head();
    }
    return plan instanceof SubqueryAlias marked ? OPEN.get(marked.alias()) : null;
  }

  private synchronized @Nullable DatasetRows load(DatasetRows wanted) {
    if (isClosed) {
      return null;
    }
    for (DatasetRows rows : loaded) {
      if (rows.loadsLike(wanted)) {
        return rows;
      }
    }
    DatasetRows rows = wanted.loadedCopy();
    loaded.add(rows);
    return rows;
  }

  /** Releases the cached rows. */
  @Override
  public synchronized void close() {
    caches.values().forEach(cache -> Failable.run(cache::close));
    caches.clear();
    isClosed = true;
    OPEN.remove(alias);
    if (!dataset.sparkSession().sparkContext().isStopped()) {
      loaded.forEach(DatasetRows::close);
    }
    loaded.clear();
  }
}
