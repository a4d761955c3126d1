package dev.triptych.cli;

import dev.triptych.spark.files.UrlPasswords;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.ConfigRedactor;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkConf;
import org.apache.spark.internal.config.package$;
import scala.util.matching.Regex;

/** Hides secrets in everything that the command line writes, to files and to the terminal. */
final class Secrets {
  private static final Pattern NAME = Pattern.compile("([\\w.-]+)=");

  private Secrets() {}

  /**
   * The text without passwords in URLs, and without anything that follows {@code name=} where the
   * name is a secret's.
   *
   * @param conf whose {@code spark.redaction.regex} says which names are secrets'
   */
  static String hidden(String text, SparkConf conf) {
    String withoutPasswords = UrlPasswords.hidden(text);
    Matcher name = NAME.matcher(withoutPasswords);
    while (name.find()) {
      if (isSecret(name.group(1), conf)) {
        return withoutPasswords.substring(0, name.end()) + "(hidden)";
      }
    }
    return withoutPasswords;
  }

  /** As Spark's web interface decides; Hadoop knows the keys of its file systems. */
  private static boolean isSecret(String name, SparkConf conf) {
    Regex names = conf.get(package$.MODULE$.SECRET_REDACTION_PATTERN());
    return names.pattern().matcher(name).find()
        || !new ConfigRedactor(new Configuration()).redact(name, "").isEmpty();
  }
}
