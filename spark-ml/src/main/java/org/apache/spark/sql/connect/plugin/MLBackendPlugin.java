package org.apache.spark.sql.connect.plugin;

import java.util.Optional;

/**
 * Declares Spark's interface for the compiler, because the build does not depend on the Spark
 * Connect server. It is excluded from triptych.jar; the server provides the real one.
 */
public interface MLBackendPlugin {
  /** Returns the name of the class that replaces an ML operator, if any. */
  Optional<String> transform(String mlName);
}
