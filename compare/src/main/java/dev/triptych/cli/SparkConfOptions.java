package dev.triptych.cli;

import dev.triptych.core.InvalidInputException;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import org.apache.spark.SparkConf;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Spark's own settings, as spark-submit takes them. */
final class SparkConfOptions {
  private static final String SECRET_NAMES = "spark.redaction.regex";

  @Option(
      names = "--conf",
      split = "\n", // A list in a --config file.
      paramLabel = "KEY=VALUE",
      hideParamSyntax = true,
      description =
          "Spark property; repeatable. Command lines are visible to other users, so put"
              + " secrets in --properties-file.")
  List<String> pairs = List.of();

  @Option(
      names = "--properties-file",
      paramLabel = "FILE",
      description =
          "Spark settings, one \"key value\" or \"key=value\" per line; may hold secrets.")
  @Nullable Path file;

  /**
   * Spark's settings: those of this process, then the file's, then {@code --conf}.
   *
   * @throws InvalidInputException if the file cannot be read or a pair is none
   */
  SparkConf conf() {
    SparkConf conf = new SparkConf();
    if (file != null) {
      Properties properties = read(file);
      for (String key : properties.stringPropertyNames()) {
        conf.set(key, properties.getProperty(key).strip());
      }
    }
    for (String pair : pairs) {
      int equals = pair.indexOf('=');
      if (equals < 1) {
        // The rest may be a secret.
        throw new InvalidInputException(
            "--conf: expected key=value, got no "
                + (equals == 0 ? "key" : "\"=\" after " + pair.strip().split("\\s", 2)[0]));
      }
      conf.set(pair.substring(0, equals), pair.substring(equals + 1));
    }
    if (conf.contains(SECRET_NAMES)) { // Error lines know only the settings of this process.
      System.setProperty(SECRET_NAMES, conf.get(SECRET_NAMES));
    }
    return conf;
  }

  private static Properties read(Path path) {
    Properties properties = new Properties();
    try (Reader reader = Files.newBufferedReader(path)) {
      properties.load(reader);
    } catch (IOException | IllegalArgumentException e) {
      throw InvalidInputException.because("--properties-file: cannot read " + path, e);
    }
    return properties;
  }
}
