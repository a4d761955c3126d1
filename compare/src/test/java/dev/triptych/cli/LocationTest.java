package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocationTest {
  @TempDir Path folder;

  @Test
  void writingReplacesAFileAndLeavesNoOther() throws IOException {
    Location file = fileWhoseRenamesFail(source -> false);
    file.write("new");
    assertThat(file.read()).isEqualTo("new");
    assertThat(file.parent().list()).containsExactly("runs.json");
  }

  @Test
  void aFailedRenameLeavesTheOldContent() throws IOException {
    Location file = fileWhoseRenamesFail(source -> source.endsWith(".tmp"));
    assertThatThrownBy(() -> file.write("new")).hasMessageContaining("cannot rename");
    assertThat(file.parent().list()).containsExactly("runs.json");
    assertThat(file.read()).isEqualTo("old");
  }

  @Test
  void oldContentThatCannotBePutBackIsKeptAndNamed() throws IOException {
    Location file = fileWhoseRenamesFail(source -> source.startsWith("."));
    assertThatThrownBy(() -> file.write("new")).hasMessageContaining(".runs.json.old");
    assertThatThrownBy(() -> file.write("newer")).hasMessageContaining("cannot rename");
    assertThat(folder.resolve(".runs.json.old")).hasContent("old");
  }

  /** As on HDFS, a rename also fails if its target exists. */
  private Location fileWhoseRenamesFail(Predicate<String> ofSource) throws IOException {
    RawLocalFileSystem files =
        new RawLocalFileSystem() {
          @Override
          public boolean rename(org.apache.hadoop.fs.Path from, org.apache.hadoop.fs.Path to)
              throws IOException {
            return !ofSource.test(from.getName()) && !exists(to) && super.rename(from, to);
          }
        };
    files.initialize(files.getUri(), new Configuration());
    Path old = Files.writeString(folder.resolve("runs.json"), "old");
    return new Location(files, new org.apache.hadoop.fs.Path(old.toUri()));
  }
}
