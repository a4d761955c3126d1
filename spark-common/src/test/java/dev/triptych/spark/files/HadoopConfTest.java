package dev.triptych.spark.files;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.testing.JavaProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.permission.FsPermission;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HadoopConfTest {
  /** Writes into the folder that its argument names. */
  static final class Writer {
    public static void main(String[] args) throws IOException {
      Configuration plain = new Configuration();
      FileSystem.getLocal(plain); // Spark has cached one before we write.
      Configuration hadoop = HadoopConf.withUmask(plain);
      assertThat(FsPermission.getUMask(hadoop)).as("for HDFS").hasToString("----w--w-");
      LocalFileSystem files = FileSystem.getLocal(hadoop);
      files.create(path(args[0], "folder/file")).close();
      files.getRawFileSystem().create(path(args[0], "temporary")).close();
      files.getRawFileSystem().deleteOnExit(path(args[0], "temporary"));
      hadoop.set(FsPermission.UMASK_LABEL, "070");
      FileSystem.getLocal(hadoop).create(path(args[0], "configured")).close();
    }

    private static org.apache.hadoop.fs.Path path(String folder, String name) {
      return new org.apache.hadoop.fs.Path(folder, name);
    }
  }

  @Test
  void localFilesHonorTheUmask(@TempDir Path folder) throws Exception {
    try (JavaProcess writer =
        JavaProcess.of("umask", Writer.class.getName())
            .umask("007")
            .arguments(folder.toString())
            .start()) {
      assertThat(writer.awaitExit(Duration.ofMinutes(2))).as(writer::output).isZero();
    }
    assertThat(permissions(folder.resolve("folder"))).isEqualTo("rwxrwx---");
    assertThat(permissions(folder.resolve("folder/file"))).isEqualTo("rw-rw----");
    assertThat(permissions(folder.resolve("configured"))).isEqualTo("rw-------");
    assertThat(folder.resolve("temporary")).doesNotExist();
  }

  private static String permissions(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }
}
