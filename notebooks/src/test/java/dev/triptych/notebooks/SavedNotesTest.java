package dev.triptych.notebooks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** An imported note shows results, and its prose agrees with them. Runs no paragraph. */
class SavedNotesTest {
  /** Zeppelin's default of {@code zeppelin.websocket.max.text.message.size} limits an import. */
  private static final long IMPORT_LIMIT_BYTES = 10_240_000;

  @TempDir Path folder;

  @ParameterizedTest
  @MethodSource("dev.triptych.notebooks.Note#files")
  void theSavedResultsSupportTheProse(Path file) throws IOException {
    check(file);
    assertThat(Files.size(file)).isLessThan(IMPORT_LIMIT_BYTES / 2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          \\ttrue\\n              | \\tfalse\\n                | contradicts "With the straggler, async wins"
          async wins              | gossip wins                | its prose does not say
          **Waiting time.**       | **Idle time.**             | its saved HTML is not that of its text
          "type": "TABLE"         | "type": "TEXT"             | expected TABLE as its first result
          "status": "FINISHED"    | "status": "READY"          | status FINISHED
          val problem: String =   | val problem = /home/usr/x  | its result contains /home/
          val problem: String =   | lazy val x // unevaluated  | its result contains // unevaluated
          """)
  void aDamagedNoteIsRefused(String good, String bad, String message) throws IOException {
    Path file = Path.of("Synchronous or asynchronous - the slow worker_2TRIPTYC2.zpln");
    Path damaged =
        Files.writeString(folder.resolve(file), Files.readString(file).replace(good, bad));

    assertThatThrownBy(() -> check(damaged))
        .isInstanceOf(BrokenNoteException.class)
        .hasMessageContaining(message);
  }

  private static void check(Path file) throws IOException {
    Note note = Note.read(file);
    SavedResults.check(note);
    Findings.check(note);
  }
}
