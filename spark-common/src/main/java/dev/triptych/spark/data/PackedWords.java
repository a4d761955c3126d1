package dev.triptych.spark.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.Serializable;
import java.util.List;

/**
 * Words in two arrays, where short strings would take four times the heap. Not a record, because
 * Kryo cannot read those.
 */
final class PackedWords implements Serializable {
  private static final long serialVersionUID = 1L;

  private final byte[] bytes;
  private final int[] offsets;

  PackedWords(List<String> words) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    offsets = new int[words.size() + 1];
    for (int k = 0; k < words.size(); k++) {
      all.writeBytes(words.get(k).getBytes(UTF_8));
      offsets[k + 1] = all.size();
    }
    bytes = all.toByteArray();
  }

  int size() {
    return offsets.length - 1;
  }

  String get(int k) {
    return new String(bytes, offsets[k], offsets[k + 1] - offsets[k], UTF_8);
  }

  long numBytes() {
    return bytes.length + (long) Integer.BYTES * offsets.length;
  }
}
