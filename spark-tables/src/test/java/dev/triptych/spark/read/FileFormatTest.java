package dev.triptych.spark.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FileFormatTest {
  @TempDir Path folder;

  private FileFormat detect(String text) throws IOException {
    String file =
        Files.writeString(Files.createTempFile(folder, "data", ""), text).toUri().toString();
    return FileFormat.detect(file, FileSample.read(file, new Configuration(), null, 1 << 20));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 280, 100_000})
  void arffIsRefusedByNameBelowAnyNumberOfComments(int numComments) {
    String text = "% A description\n".repeat(numComments) + "@RELATION sample\n@data\n1,2\n";

    assertThatThrownBy(() -> detect(text)).hasMessageContaining("ARFF");
  }

  @Test
  void libffmIsRefusedByNameButTimesOfDayAreNot() throws IOException {
    assertThatThrownBy(() -> detect("1 0:0:0.25 1:3:1\n0 0:0:-1 1:4:1\n"))
        .hasMessageContaining("libffm");
    assertThat(detect("1 7:30:00 12:45:10\n0 8:00:00 13:00:00\n")).isEqualTo(FileFormat.CSV);
  }
}
