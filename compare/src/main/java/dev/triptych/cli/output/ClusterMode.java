package dev.triptych.cli.output;

import static dev.triptych.core.InvalidInputException.require;

import org.apache.spark.SparkConf;
import org.jspecify.annotations.Nullable;

/** In cluster mode Spark chooses the driver's working folder, and results in it are lost. */
public final class ClusterMode {
  private ClusterMode() {}

  /**
   * Refuses a relative local path in cluster mode. An absolute one may be a shared mount.
   *
   * @param name null for a default in the working folder
   */
  public static void requireLasting(String option, @Nullable String name, SparkConf conf) {
    // A driver's pod submits the application again, in client mode.
    boolean isClusterMode =
        conf.get("spark.submit.deployMode", "client").equals("cluster")
            || conf.getBoolean("spark.kubernetes.submitInDriver", false);
    require(
        !isClusterMode
            || (name != null && (Location.isRemote(name) || Location.localPath(name).isAbsolute())),
        "%s: expected a URL such as hdfs:///... or the absolute path of a shared mount, because in"
            + " cluster mode the driver's working folder is deleted with the application",
        option);
  }
}
