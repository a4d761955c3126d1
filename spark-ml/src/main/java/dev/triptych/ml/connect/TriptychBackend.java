package dev.triptych.ml.connect;

import dev.triptych.ml.Trainable;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.stream.Collectors;
import org.apache.spark.ml.Estimator;
import org.apache.spark.sql.connect.plugin.MLBackendPlugin;

/**
 * The value for {@code spark.connect.ml.backend.classes} that makes a server fit with Triptych. It
 * substitutes those of Triptych's classes in the service file that are not {@link Trainable} for
 * their superclasses.
 */
public final class TriptychBackend implements MLBackendPlugin {
  private final Map<String, String> substitutes =
      ServiceLoader.load(Estimator.class, TriptychBackend.class.getClassLoader()).stream()
          .map(ServiceLoader.Provider::type)
          .filter(
              type ->
                  type.getName().startsWith("dev.triptych.")
                      && !Trainable.class.isAssignableFrom(type))
          .collect(Collectors.toMap(type -> type.getSuperclass().getName(), Class::getName));

  @Override
  public Optional<String> transform(String mlName) {
    return Optional.ofNullable(substitutes.get(mlName));
  }
}
