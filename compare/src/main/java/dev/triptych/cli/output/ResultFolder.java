package dev.triptych.cli.output;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.io.FileUtils;
import org.apache.spark.SparkConf;
import org.jspecify.annotations.Nullable;

/**
 * The folder that {@code --out} names, reserved for one command. Reports are written to a local
 * folder; if the target is on another file system, {@link #publish} copies them there.
 */
public final class ResultFolder implements AutoCloseable {
  private static final String IN_USE = ".in-use";

  private final OutputDirectory local;
  private final Location target;
  private final boolean isRemote;
  private boolean hasUnpublishedFiles;

  private ResultFolder(OutputDirectory local, Location target, boolean isRemote) {
    this.local = local;
    this.target = target;
    this.isRemote = isRemote;
  }

  /**
   * Reserves a new or empty folder.
   *
   * @param out path or Hadoop URL; null for the first free default name
   * @throws InvalidInputException if it is in use or cannot be written
   */
  public static ResultFolder claim(@Nullable String out, SparkConf conf) {
    if (out == null || !Location.isRemote(out)) {
      OutputDirectory local = OutputDirectory.claim(out == null ? null : Location.localPath(out));
      return new ResultFolder(
          local, Location.of("--out", local.path().toAbsolutePath().toString(), conf), false);
    }
    Location target = Location.of("--out", out, conf);
    try {
      List<String> entries = target.exists() ? target.list() : List.of();
      require(
          !entries.contains(IN_USE),
          "--out: %s is in use by another run, or one that was killed; name another folder",
          target);
      require(
          entries.isEmpty(),
          "--out: %s exists and is not empty; name another folder or remove it",
          target);
      target.files().create(target.resolve(IN_USE).path(), false).close();
      target.files().deleteOnExit(target.resolve(IN_USE).path());
      return new ResultFolder(
          OutputDirectory.claim(Files.createTempDirectory("triptych-out")), target, true);
    } catch (IOException e) {
      throw InvalidInputException.because("--out: cannot write to " + target, e);
    }
  }

  /** Returns the folder for the driver's text files. */
  public Path local() {
    return local.path();
  }

  /** Returns the folder that Spark writes models to. */
  public Location target() {
    return target;
  }

  /** Names a file of the results for the user. */
  public String shown(String file) {
    return isRemote ? target.resolve(file).toString() : local().resolve(file).toString();
  }

  /** Makes the files in {@link #local} appear in the target. */
  public void publish() throws IOException {
    if (!isRemote) {
      return;
    }
    hasUnpublishedFiles = true;
    try (Stream<Path> files = Files.list(local())) {
      for (Path file : files.filter(each -> !each.endsWith(IN_USE)).toList()) {
        target.resolve(file.getFileName().toString()).write(Files.readString(file));
      }
    } catch (IOException e) {
      throw new IOException(
          target + ": " + InvalidInputException.firstLine(e) + "; a copy is in " + local(), e);
    }
    hasUnpublishedFiles = false;
  }

  @Override
  public void close() throws IOException {
    local.close();
    if (isRemote) {
      if (!hasUnpublishedFiles) {
        FileUtils.deleteDirectory(local().toFile());
      }
      target.files().delete(target.resolve(IN_USE).path(), false);
      target.files().cancelDeleteOnExit(target.resolve(IN_USE).path());
    }
  }
}
