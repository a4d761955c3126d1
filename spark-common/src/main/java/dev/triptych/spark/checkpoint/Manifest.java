package dev.triptych.spark.checkpoint;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.OptionName;
import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.spark.checkpoint.stored.LegacyFingerprint;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * What a checkpoint holds, as a text file: one line per fact, the last one the CRC32C of all
 * before.
 *
 * @param examples applied when it was saved
 * @param fingerprint what has to be the same when it goes on, by name
 * @param parts by shard or node: the size and checksum of its file
 */
public record Manifest(long examples, Map<String, String> fingerprint, List<Part> parts) {
  private static final String FIRST_LINE = "triptych checkpoint 2";
  private static final String FORMAT_1 = "triptych checkpoint 1";

  public Manifest {
    fingerprint = Map.copyOf(fingerprint);
    parts = List.copyOf(parts);
  }

  /** A file. */
  public record Part(long bytes, long checksum, Hash hash) {}

  /** The function behind the checksum of a part. */
  public enum Hash implements OptionName {
    /** What parts are written with. */
    CRC32,
    /** Detects damage, but is the same for all parts, because each ends with its own CRC32C. */
    CRC32C;

    Checksum start() {
      return this == CRC32 ? new java.util.zip.CRC32() : new java.util.zip.CRC32C();
    }
  }

  String text() {
    StringBuilder text = new StringBuilder(FIRST_LINE + "\nexamples " + examples + "\n");
    new TreeMap<>(fingerprint)
        .forEach((name, value) -> text.append("setting %s %s\n".formatted(name, value)));
    parts.forEach(
        part ->
            text.append(
                "part %s %08x %s\n".formatted(part.bytes, part.checksum, part.hash.optionName())));
    return text + lastLine(text.toString());
  }

  private static String lastLine(String text) {
    CRC32C checksum = new CRC32C();
    checksum.update(text.getBytes(StandardCharsets.UTF_8));
    return "checksum %08x\n".formatted(checksum.getValue());
  }

  static Manifest parse(String text) throws DamagedStateException {
    String facts = text.substring(0, Math.max(0, text.lastIndexOf("checksum ")));
    if (!text.equals(facts + lastLine(facts))) {
      throw new DamagedStateException("its checksum is wrong");
    }
    String[] lines = facts.split("\n", -1);
    if (!lines[0].equals(FIRST_LINE) && !lines[0].equals(FORMAT_1)) {
      throw new DamagedStateException("unsupported version: " + lines[0]);
    }
    try {
      return parse(lines);
    } catch (IllegalArgumentException e) {
      throw new DamagedStateException("it has an invalid line: " + e.getMessage());
    }
  }

  private static Manifest parse(String[] lines) {
    boolean isFormat1 = lines[0].equals(FORMAT_1);
    long examples = 0;
    Map<String, String> fingerprint = new HashMap<>();
    List<Part> parts = new ArrayList<>();
    for (String line : lines) {
      String[] words = line.split(" ", 3);
      switch (words[0]) {
        case "examples" -> examples = count(word(words, 1), 10);
        case "setting" -> fingerprint.put(word(words, 1), word(words, 2));
        case "part" -> parts.add(part((isFormat1 ? line + " crc32c" : line).split(" ", -1)));
        default -> {} // the first line, and the run's id that earlier versions wrote
      }
    }
    return new Manifest(
        examples, isFormat1 ? LegacyFingerprint.migrate(fingerprint) : fingerprint, parts);
  }

  private static Part part(String[] words) {
    return new Part(
        count(word(words, 1), 10),
        count(word(words, 2), 16),
        OptionName.parse(Hash.class, word(words, 3)));
  }

  private static String word(String[] words, int index) {
    check(index < words.length, "'%s' ends too early", String.join(" ", words));
    return words[index];
  }

  private static long count(String word, int radix) {
    long count = Long.parseLong(word, radix);
    check(count >= 0, "%s is negative", word);
    return count;
  }
}
