package dev.triptych.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.opentest4j.TestAbortedException;

class DatasetMirrorTest {
  @Test
  void theVariableNamesADirectoryByPathOrUrl(@TempDir Path folder) {
    assertThat(DatasetMirror.folder(folder.toString())).contains(folder);
    assertThat(DatasetMirror.folder(folder.toUri().toString())).contains(folder);
    assertThat(DatasetMirror.folder(null)).isEmpty();
    assertThatThrownBy(() -> DatasetMirror.folder(folder.resolve("typo").toString()))
        .hasMessageContaining("expected the absolute path of a directory");
  }

  @Test
  void aMissingFileSkipsTheTestWithTheReason() {
    String reason =
        DatasetMirror.folder().isPresent()
            ? "the mirror has no such-file"
            : "TRIPTYCH_DATASETS_MIRROR names no local directory";

    assertThatThrownBy(() -> DatasetMirror.assumePresent("such-file"))
        .isInstanceOf(TestAbortedException.class)
        .hasMessageContaining(reason);
  }
}
