package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NamedDataTest {
  @TempDir Path folder;

  @Test
  void anEmptyFolderSuchAsANewOutHidesNoCatalogueSet() throws IOException {
    Path named = Files.createDirectory(folder.resolve("a9a"));
    assertThat(isThere(named)).isFalse();
    Files.writeString(named.resolve("part-0.libsvm"), "1 1:1\n");
    assertThat(isThere(named)).isTrue();
    assertThat(isThere(named.resolve("part-0.libsvm"))).isTrue();
    assertThat(isThere(folder.resolve("nothing"))).isFalse();
  }

  private static boolean isThere(Path path) {
    return NamedData.isThere(path.toString(), new Configuration());
  }
}
