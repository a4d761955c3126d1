package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.read.DataFiles;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PrivilegedAction;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSInputStream;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.io.compress.CompressionCodec;
import org.apache.hadoop.io.compress.CompressionCodecFactory;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How much is read from a file system before loading starts, and by whom. */
@Timeout(120)
@Tag("slow")
class RemoteFilesIT {
  private static final int MIB = 1 << 20;
  private static final AtomicLong BYTES_ON_DRIVER = new AtomicLong();
  private static final AtomicLong BYTES_IN_TASKS = new AtomicLong();
  private static final Set<String> USERS_ON_DRIVER = ConcurrentHashMap.newKeySet();

  @TempDir Path folder;

  /** Local files behind streams that, like those of S3, can seek but do not override skip. */
  public static final class Metered extends RawLocalFileSystem {
    @Override
    public URI getUri() {
      return URI.create("metered:///");
    }

    @Override
    public FSDataInputStream open(org.apache.hadoop.fs.Path path, int bufferSize)
        throws IOException {
      if (TaskContext.get() == null) {
        USERS_ON_DRIVER.add(UserGroupInformation.getCurrentUser().getUserName());
      }
      AtomicLong bytes = TaskContext.get() == null ? BYTES_ON_DRIVER : BYTES_IN_TASKS;
      FSDataInputStream in = super.open(path, bufferSize);
      return new FSDataInputStream(
          new FSInputStream() {
            @Override
            public int read() throws IOException {
              bytes.incrementAndGet();
              return in.read();
            }

            @Override
            public int read(byte[] buffer, int offset, int length) throws IOException {
              int count = in.read(buffer, offset, length);
              bytes.addAndGet(Math.max(0, count));
              return count;
            }

            @Override
            public void seek(long position) throws IOException {
              in.seek(position);
            }

            @Override
            public long getPos() throws IOException {
              return in.getPos();
            }

            @Override
            public boolean seekToNewSource(long position) {
              return false;
            }

            @Override
            public void close() throws IOException {
              in.close();
            }
          });
    }
  }

  @BeforeEach
  void resetMeters() {
    BYTES_ON_DRIVER.set(0);
    BYTES_IN_TASKS.set(0);
    USERS_ON_DRIVER.clear();
  }

  @ParameterizedTest
  @CsvSource({"rows, 1", "rows, 5", "rows.gz, 1", "rows.bz2, 1"})
  void checkingLineLengthsReadsLittle(String name, int numFiles) throws IOException {
    String lines =
        new SplittableRandom(1)
            .longs(10_000)
            .mapToObj(value -> "1 1:" + value + "\n")
            .collect(Collectors.joining());
    for (int f = 0; f < numFiles; f++) {
      write(f + name, lines, 20 * MIB / lines.length(), "");
    }
    DataFiles files = open();
    resetMeters();

    assertThat(files.lines().columns()).containsExactly("value");

    assertThat(BYTES_ON_DRIVER.get() + BYTES_IN_TASKS.get())
        .isLessThan(numFiles * Files.size(folder.resolve(0 + name)) / 4);
  }

  @Test
  void theDriverDoesNotScanFilesOfOtherCodecs() throws IOException {
    write("rows.deflate", "1 1:1\n".repeat(9), 1, "1" + " 1:1".repeat(9 * MIB));
    DataFiles files = open();
    resetMeters();

    assertThatThrownBy(files::lines).hasMessageContaining("rows.deflate: line 10 is too long");
    assertThat(BYTES_ON_DRIVER).hasValue(0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"rows.gz | 1 1:1", "rows.csv.gz | 1,1", "rows.json.gz | {\"label\":1,\"x\":1}"})
  @Sampled(2)
  void anOverlongLineInACompressedFileIsRejected(String name, String line) throws IOException {
    int numLines = 2 * MIB / 1000;
    Path file =
        write(name, (line + " ".repeat(1000) + "\n").repeat(numLines), 1, "1".repeat(33 * MIB));

    assertThatThrownBy(() -> InputFolder.rows(file))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageStartingWith(file + ": line " + (numLines + 1) + " is too long");
  }

  @Test
  @Tag("extended")
  void anOverlongLineInABzip2FileIsRejected() throws IOException {
    anOverlongLineInACompressedFileIsRejected("rows.bz2", "1 1:1");
  }

  @ParameterizedTest
  @ValueSource(strings = {"rows.csv.gz", "rows.csv.bz2"})
  void compressedFilesAreReadCompletelyInAnySplits(String name) throws IOException {
    Path file = write(name, "1,5\n0,7\n".repeat(50), 10, "");
    SparkSession spark = SparkSessions.local().newSession();
    spark.conf().set("spark.sql.files.maxPartitionBytes", 150);

    assertThat(
            DataFiles.open(spark, List.of(file.toString()), ReadOptions.DETECT)
                .table(List.of(), new InputNotes())
                .rows()
                .count())
        .isEqualTo(1000);
  }

  @Test
  void headersAreReadAsTheCallingUser() throws IOException {
    for (int f = 0; f < 30; f++) {
      write(f + ".csv", "label,x\n" + "1,2\n".repeat(5000), 1, "");
    }
    SparkSession unused = SparkSessions.local();
    PrivilegedAction<List<String>> read = () -> open().table(List.of(), new InputNotes()).names();

    List<String> names =
        UserGroupInformation.createProxyUser("analyst", UserGroupInformation.getLoginUser())
            .doAs(read);

    assertThat(names).containsExactly("label", "x");
    assertThat(USERS_ON_DRIVER).containsExactly("analyst");
  }

  private DataFiles open() {
    SparkSession spark = SparkSessions.local().newSession();
    spark.conf().set("fs.metered.impl", Metered.class.getName());
    return DataFiles.open(spark, List.of("metered:" + folder), ReadOptions.DETECT);
  }

  /** Writes a text several times and then another, each compressed as the file's name says. */
  private Path write(String name, String repeated, int times, String last) throws IOException {
    CompressionCodec codec =
        new CompressionCodecFactory(new Configuration())
            .getCodec(new org.apache.hadoop.fs.Path(name));
    byte[] block = compressed(codec, repeated);
    try (OutputStream out = Files.newOutputStream(folder.resolve(name))) {
      for (int i = 0; i < times; i++) {
        out.write(block);
      }
      out.write(last.isEmpty() ? new byte[0] : compressed(codec, last));
    }
    return folder.resolve(name);
  }

  private static byte[] compressed(@Nullable CompressionCodec codec, String text)
      throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (OutputStream out = codec == null ? bytes : codec.createOutputStream(bytes)) {
      out.write(text.getBytes(StandardCharsets.UTF_8));
    }
    return bytes.toByteArray();
  }
}
