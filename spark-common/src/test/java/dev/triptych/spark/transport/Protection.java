package dev.triptych.spark.transport;

import dev.triptych.testing.EndpointConfs;
import java.nio.file.Path;
import org.apache.spark.SparkConf;

/** The ways in which Spark can protect a connection. */
public enum Protection {
  NONE,
  AES_CTR,
  AES_GCM,
  TLS;

  /** Returns Spark's settings; TLS keeps its certificate in {@code folder}. */
  public SparkConf conf(Path folder) throws Exception {
    return switch (this) {
      case NONE -> EndpointConfs.plain();
      case AES_CTR -> EndpointConfs.secured("secret");
      case AES_GCM ->
          EndpointConfs.secured("secret")
              .set("spark.network.crypto.cipher", "AES/GCM/NoPadding")
              .set("spark.network.crypto.authEngineVersion", "2");
      case TLS -> EndpointConfs.withTls(EndpointConfs.plain(), folder);
    };
  }
}
