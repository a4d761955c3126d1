package dev.triptych.ml;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Turns a test's own checkpoints into those of a release that left no such fixture. */
public final class Manifests {
  private Manifests() {}

  /** Changes the text of every manifest below a folder, and renews its checksum. */
  public static void rewrite(Path folder, UnaryOperator<String> change) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path manifest : files.filter(file -> file.endsWith("manifest")).toList()) {
        String text = change.apply(Files.readString(manifest).replaceAll("\nchecksum .*", ""));
        CRC32C checksum = new CRC32C();
        checksum.update(text.getBytes(StandardCharsets.UTF_8));
        Files.writeString(manifest, text + "checksum %08x\n".formatted(checksum.getValue()));
        Files.deleteIfExists(manifest.resolveSibling(".manifest.crc"));
      }
    }
  }
}
