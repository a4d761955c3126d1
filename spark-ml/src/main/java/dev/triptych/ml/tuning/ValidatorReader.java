package dev.triptych.ml.tuning;

import java.util.List;
import java.util.function.Function;
import org.apache.spark.ml.tuning.ValidatorParams;
import org.apache.spark.ml.tuning.ValidatorParams$;
import org.apache.spark.ml.util.MLReader;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Loads a validator that Triptych or MLlib has saved. MLlib's reader accepts only its own class.
 */
final class ValidatorReader<V extends ValidatorParams> extends MLReader<V> {
  private final String simpleName;
  private final Function<String, V> constructor;

  /** The constructor takes a uid. */
  ValidatorReader(String simpleName, Function<String, V> constructor) {
    this.simpleName = simpleName;
    this.constructor = constructor;
  }

  @Override
  public V load(String path) {
    var saved = ValidatorParams$.MODULE$.loadImpl(path, sparkSession(), "");
    var metadata = saved._1();
    if (!metadata.className().endsWith(".ml.tuning." + simpleName)) {
      throw new IllegalArgumentException(
          "%s: expected a saved %s, got a %s; load it with that class"
              .formatted(path, simpleName, metadata.className()));
    }
    V validator = constructor.apply(metadata.uid());
    validator.set(validator.estimator(), saved._2());
    validator.set(validator.evaluator(), saved._3());
    validator.set(validator.estimatorParamMaps(), saved._4());
    List<String> loaded = List.of(validator.estimatorParamMaps().name());
    metadata.getAndSetParams(
        validator, Option.apply(CollectionConverters.asScala(loaded).toList()));
    return validator;
  }
}
