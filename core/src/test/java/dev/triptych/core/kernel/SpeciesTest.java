package dev.triptych.core.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A loop that breaks these rules is several times slower after a fit of another model. */
class SpeciesTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "FloatVector.SPECIES_",
        "DoubleVector.SPECIES_",
        "FloatVector.fromArray",
        "FloatVector.broadcast"
      })
  void oneClassChoosesTheSpeciesOfAllLoops(String member) throws IOException {
    List<Path> choosing = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file).contains(member)) {
          choosing.add(file.getFileName());
        }
      }
    }

    assertThat(choosing).hasSize(1);
  }
}
