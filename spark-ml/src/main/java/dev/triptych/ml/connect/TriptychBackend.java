package dev.triptych.ml.connect;

import java.util.Arrays;
import java.util.Optional;
import org.apache.spark.sql.connect.plugin.MLBackendPlugin;

/** The value for {@code spark.connect.ml.backend.classes} that makes a server fit with Triptych. */
public final class TriptychBackend implements MLBackendPlugin {
  @Override
  public Optional<String> transform(String mlName) {
    return Arrays.stream(Substitutes.class.getClasses())
        .filter(substitute -> substitute.getSuperclass().getName().equals(mlName))
        .map(Class::getName)
        .findFirst();
  }
}
