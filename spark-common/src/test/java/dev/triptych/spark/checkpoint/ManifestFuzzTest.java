package dev.triptych.spark.checkpoint;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.testing.FuzzTarget;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** A manifest without its last line, the checksum, which is added here. */
class ManifestFuzzTest extends FuzzTarget {
  @Override
  protected List<byte[]> seeds() {
    return Stream.of(
            "1\nrun 0\nexamples 4\nsetting optimizer Adam[beta1=0.9, beta2=0.999]\npart 117 48674bc7\n",
            "2\nexamples 4\nsetting optimizer adam[0.9, 0.999]\npart 117 0a1b2c3d crc32\n")
        .map(facts -> ("triptych checkpoint " + facts).getBytes(UTF_8))
        .toList();
  }

  @Override
  protected boolean accepts(byte[] input) throws IOException {
    String facts = new String(input, UTF_8);
    CRC32C checksum = new CRC32C();
    checksum.update(facts.getBytes(UTF_8));
    Manifest manifest;
    try {
      manifest = Manifest.parse(facts + "checksum %08x\n".formatted(checksum.getValue()));
    } catch (DamagedStateException e) {
      return false;
    }
    assertThat(manifest.examples()).isNotNegative();
    assertThat(Manifest.parse(manifest.text())).isEqualTo(manifest);
    return true;
  }
}
