package dev.triptych.spark.read;

/**
 * How the training files were written. Later files are read in the same way, unless their content
 * contradicts it.
 *
 * @param separator between CSV fields; a comma for other formats
 * @param encoding the name of a charset
 */
public record Notation(String separator, String encoding) {
  public static final Notation USUAL = new Notation(",", "UTF-8");
}
