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

class SpeciesTest {
  /** With two, a fit of one model makes later fits of another several times slower. */
  @ParameterizedTest
  @ValueSource(strings = {"FloatVector", "DoubleVector"})
  void oneClassChoosesTheSpeciesOfAllLoops(String type) throws IOException {
    List<Path> choosing = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file).contains(type + ".SPECIES_")) {
          choosing.add(file.getFileName());
        }
      }
    }

    assertThat(choosing).hasSize(1);
  }
}
