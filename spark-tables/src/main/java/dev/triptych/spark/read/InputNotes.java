package dev.triptych.spark.read;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.apache.commons.lang3.StringUtils;
import org.jspecify.annotations.Nullable;

/** Collects what to tell the user about how the input was interpreted. Not thread-safe. */
public final class InputNotes {
  private static final int MAX_LISTED = 20;

  private final List<String> lines = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();
  private @Nullable String sample;
  private @Nullable Double sampleShare;

  /** Records that only some of the training rows were loaded, as a {@link RowLimit.Listener}. */
  public void sampled(String description, @Nullable Double share) {
    sample = description;
    sampleShare = share;
    add("Sample", description);
  }

  /**
   * Returns the sample's share of all rows, or null without a sample or if they were not counted.
   */
  public @Nullable Double sampleShare() {
    return sampleShare;
  }

  /** Describes the loaded training rows, or returns null if they are all. */
  public @Nullable String sample() {
    return sample;
  }

  /** Adds a line to the summary. */
  public void add(String topic, String text) {
    lines.add("%-13s%s".formatted(topic + ":", printable(text)));
  }

  /** Adds a line that lists the items, unless there are none. */
  public void add(String topic, List<String> items) {
    if (!items.isEmpty()) {
      add(topic, list(items));
    }
  }

  /** Records a guess that the user should check. */
  public void warn(String text) {
    warnings.add(printable(text));
  }

  public List<String> lines() {
    return List.copyOf(lines);
  }

  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  /** Joins items for a message, abbreviating a long list. */
  public static String list(Collection<String> items) {
    String first =
        items.stream()
            .limit(MAX_LISTED)
            .map(item -> StringUtils.abbreviate(item, 80))
            .collect(Collectors.joining(", "));
    return printable(
        items.size() > MAX_LISTED
            ? first + " and " + (items.size() - MAX_LISTED) + " more"
            : first);
  }

  /** Quotes a value from the data for a message. */
  public static String quoted(String value) {
    return '"' + printable(StringUtils.abbreviate(value, 43)) + '"';
  }

  /** Formats a count with its noun, such as "1 row" or "1,200 rows". */
  public static String count(long count, String noun) {
    return String.format(Locale.ROOT, "%,d %s%s", count, noun, count == 1 ? "" : "s");
  }

  /** Keeps line breaks and terminal escape sequences in the data out of messages. */
  static String printable(String text) {
    return text.replaceAll("\\p{Cc}", "?");
  }
}
