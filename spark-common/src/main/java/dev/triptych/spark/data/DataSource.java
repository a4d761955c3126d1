package dev.triptych.spark.data;

import static dev.triptych.core.Arguments.check;

import java.util.List;

/**
 * Where examples are read from.
 *
 * @param paths files, folders or globs on any file system that Hadoop knows, all of one format,
 *     which is detected from their content: CSV, JSON, LIBSVM, Parquet or ORC. Or {@code
 *     table:NAME} alone, a table or view that Spark knows, such as one of a JDBC, Delta or Iceberg
 *     catalog.
 */
public record DataSource(List<String> paths) {
  public static final String TABLE = "table:";

  public DataSource {
    paths = List.copyOf(paths);
    check(!paths.isEmpty(), "no paths");
  }

  /** The files or the table of these names. */
  public static DataSource of(String... paths) {
    return new DataSource(List.of(paths));
  }

  /** As messages call it. */
  String name() {
    return String.join(", ", paths);
  }
}
