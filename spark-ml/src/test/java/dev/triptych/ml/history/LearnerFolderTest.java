package dev.triptych.ml.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.incremental.FeatureRows;
import dev.triptych.core.incremental.KeptRows;
import dev.triptych.core.incremental.Totals;
import dev.triptych.core.incremental.Totals.LabelMoments;
import dev.triptych.ml.history.Version.LearnedBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.commons.io.FileUtils;
import org.apache.hadoop.conf.Configuration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LearnerFolderTest {
  private static final Configuration HADOOP = new Configuration();

  @TempDir Path folder;

  private LearnerFolder open() {
    return new LearnerFolder(folder.toString(), HADOOP, true);
  }

  /** Adds a version that sets some keys to its number. */
  private static void append(LearnerFolder writer, LongStream keys) {
    Version latest = writer.refreshToWrite();
    append(writer, latest == null ? 1 : latest.number() + 1, keys);
  }

  private static void append(LearnerFolder writer, long number, LongStream keys) {
    FeatureRows rows = new FeatureRows();
    keys.forEach(key -> rows.append(key, new double[] {number}, 0, 1));
    Totals totals =
        new Totals(1, new int[0], new double[0], new LabelMoments(1, 0, 0), 0, 1, null, false);
    List<LearnedBatch> history = List.of(new LearnedBatch(number, 1, 0, null, 0, "", null));
    writer.append(
        new Version(
            Version.FORMAT,
            number,
            0,
            "",
            Map.of(),
            "",
            2,
            "",
            null,
            null,
            totals,
            List.of(),
            history,
            null,
            List.of(),
            null),
        rows,
        KeptRows.NONE);
  }

  private long size() {
    return FileUtils.sizeOfDirectory(folder.toFile());
  }

  @Test
  void aSmallBatchWritesLittleAndOldVersionsArePruned() {
    LearnerFolder writer = open();
    append(writer, LongStream.range(0, 2000));
    long whole = size();
    append(writer, LongStream.range(0, 10));
    assertThat(size() - whole).isLessThan(whole / 20);

    for (int k = 0; k < 100; k++) {
      append(writer, LongStream.range(20L * k, 20L * k + 20));
    }

    assertThat(size()).isLessThan(4 * whole);
    LearnerFolder reader = open();
    assertThat(reader.requireVersion().number()).isEqualTo(102);
    assertThat(reader.history())
        .extracting(LearnedBatch::id)
        .containsExactlyElementsOf(LongStream.rangeClosed(1, 102).boxed().toList());
    assertThat(LongStream.of(reader.rows().keys()))
        .hasSize(2000)
        .allSatisfy(
            key -> assertThat(reader.rows().get(key)).containsExactly((double) (key / 20 + 3)));
  }

  @ParameterizedTest
  @ValueSource(ints = {10, 500})
  void theLatestSevenBatchesCanBeUndone(int numChanged) {
    LearnerFolder writer = open();
    append(writer, LongStream.range(0, 500));
    for (int k = 2; k <= 30; k++) {
      append(writer, LongStream.range(0, numChanged));
    }

    assertThatThrownBy(() -> writer.restore(2, List.of()))
        .hasMessageContaining("no longer has the state after batch 2");
    writer.refreshToWrite();
    writer.restore(23, List.of());

    LearnerFolder reader = open();
    assertThat(reader.requireVersion().number()).isEqualTo(31);
    assertThat(reader.history()).hasSize(23);
    assertThat(reader.rows().keys()).hasSize(500);
    assertThat(reader.rows().get(0)).containsExactly(23);
  }

  @Test
  @Tag("slow")
  void aReaderSeesOnlyCompleteVersionsWhileAnotherWrites() throws Exception {
    LearnerFolder writer = open();
    append(writer, LongStream.range(0, 500));
    CompletableFuture<Void> writing =
        CompletableFuture.runAsync(
            () -> IntStream.range(0, 40).forEach(k -> append(writer, LongStream.range(0, 300))));

    LearnerFolder reader = open();
    do {
      double number = (double) reader.requireVersion().number();
      assertThat(LongStream.of(reader.rows().keys()))
          .hasSize(500)
          .allSatisfy(
              key -> assertThat(reader.rows().get(key)).containsExactly(key < 300 ? number : 1));
    } while (!writing.isDone());
    writing.get(10, TimeUnit.SECONDS);
  }

  @Test
  void ofTwoWritersThatStartedFromOneVersionTheLaterFailsAndKeepsItsState() {
    LearnerFolder first = open();
    LearnerFolder second = open();
    append(first, LongStream.of(1));
    second.refreshToWrite();
    append(first, LongStream.of(2));

    assertThatThrownBy(() -> append(second, 2, LongStream.of(3)))
        .hasMessageContaining("another learner");

    assertThat(second.rows().keys()).containsExactly(1L);
    second.refresh();
    assertThat(second.rows().keys()).containsExactly(1L, 2L);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void afterTimeoutsAtAnyCallTheSameWriterContinues(int outage) {
    Configuration conf = new Configuration(false);
    conf.set("fs.unreliable.impl", UnreliableFileSystem.class.getName());
    UnreliableFileSystem.OUTAGE.set(outage);
    boolean hasTimedOut = true;
    for (int call = 0; hasTimedOut; call++) {
      String path = folder + "/" + call;
      LearnerFolder writer = new LearnerFolder("unreliable://host" + path, conf, true);
      append(writer, LongStream.of(1));

      UnreliableFileSystem.CALLS_LEFT.set(call);
      Throwable failure = catchThrowable(() -> append(writer, LongStream.of(2)));
      hasTimedOut = UnreliableFileSystem.CALLS_LEFT.getAndSet(Integer.MAX_VALUE) < 0;

      long saved = new LearnerFolder(path, HADOOP, false).requireVersion().number();
      if (outage == 1 || failure == null) {
        assertThat(saved).as("call %s: %s", call, failure).isEqualTo(failure == null ? 2 : 1);
      }
      append(writer, LongStream.of(3));
      assertThat(writer.requireVersion().number()).isEqualTo(saved + 1);
      assertThat(writer.rows().keys())
          .isEqualTo(saved == 2 ? new long[] {1, 2, 3} : new long[] {1, 3});
    }
  }

  @Test
  void aWriterNoticesThatItsVersionsAreGone() throws IOException {
    LearnerFolder writer = open();
    append(writer, LongStream.of(1));
    FileUtils.cleanDirectory(folder.toFile());

    assertThatThrownBy(writer::refreshToWrite).hasMessageContaining("are missing");
  }

  @Test
  void whatACrashedWriterLeftIsIgnoredAndRemoved() throws IOException {
    append(open(), LongStream.of(1));
    Path left = Files.writeString(folder.resolve(".unfinished-0000000002-a"), "TRP");

    append(open(), LongStream.of(2));

    assertThat(left).doesNotExist();
    assertThat(open().requireVersion().number()).isEqualTo(2);
  }

  @Test
  @Tag("slow")
  void everyDamagedByteIsReported() throws IOException {
    append(open(), LongStream.of(1, 2));
    Path file = folder.resolve("version-0000000001");
    byte[] whole = Files.readAllBytes(file);

    for (int at = 0; at < whole.length; at++) {
      byte[] flipped = whole.clone();
      flipped[at] ^= 0x10;
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(whole, at))) {
        Files.write(file, damaged);
        assertThatThrownBy(open()::refresh)
            .isInstanceOf(InvalidInputException.class)
            .hasMessageContaining("version-0000000001 is damaged");
      }
    }
  }
}
