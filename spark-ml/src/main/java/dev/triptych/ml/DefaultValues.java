package dev.triptych.ml;

import java.io.Serializable;
import java.util.AbstractMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.Params;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * An estimator's default values, which do not list the params that the plan chooses unless they are
 * set. Setting everything in {@code extractParamMap()} therefore changes no fit.
 *
 * <p>MLlib's getters and solvers need its defaults, and its methods are final. So {@link #get}
 * finds those values, and only {@link #entrySet} leaves them out.
 */
final class DefaultValues extends AbstractMap<Param<Object>, Object> implements Serializable {
  private static final long serialVersionUID = 1L;

  /** Planned in every estimator. MLlib, or an estimator that was saved, may give them a default. */
  private static final List<String> PLANNED =
      List.of(
          "maxIter",
          "tol",
          "stepSize",
          "epochs",
          "batchSize",
          "schedule",
          "optimizer",
          "syncAlgorithm",
          "numServers",
          "topology",
          "gossipAlgorithm");

  private final HashSet<String> planned = new HashSet<>(PLANNED);
  private final HashMap<Param<Object>, Object> listed = new HashMap<>();
  private final HashMap<Param<Object>, Object> unlisted = new HashMap<>();

  private DefaultValues() {}

  /** Takes over the defaults of a new estimator, which may have further planned params. */
  static void install(Params estimator, String... alsoPlanned) {
    DefaultValues values = new DefaultValues();
    values.planned.addAll(List.of(alsoPlanned));
    ParamMap defaults = new ParamMap(CollectionConverters.asScala(values));
    defaults.$plus$plus$eq(estimator.defaultParamMap());
    estimator.org$apache$spark$ml$param$Params$_setter_$defaultParamMap_$eq(defaults);
  }

  @Override
  public @Nullable Object put(Param<Object> param, Object value) {
    return (planned.contains(param.name()) ? unlisted : listed).put(param, value);
  }

  @Override
  public @Nullable Object get(@Nullable Object param) {
    return listed.getOrDefault(param, unlisted.get(param));
  }

  @Override
  public Set<Map.Entry<Param<Object>, Object>> entrySet() {
    return listed.entrySet();
  }
}
