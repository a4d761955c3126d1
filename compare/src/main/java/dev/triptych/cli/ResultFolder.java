package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.files.UrlPasswords;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.commons.io.FileUtils;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkConf;
import org.apache.spark.deploy.SparkHadoopUtil;
import org.jspecify.annotations.Nullable;

/**
 * The folder that {@code --out} names, reserved for one command. Reports are written to a local
 * folder; if the target is on another file system, {@link #publish} copies them there.
 */
final class ResultFolder implements AutoCloseable {
  private static final String IN_USE = ".in-use";

  private final OutputDirectory local;
  private final Location target;
  private final boolean isRemote;
  private final boolean isRestartable;
  private boolean hasUnpublishedFiles;
  private boolean hasResults;

  private ResultFolder(
      OutputDirectory local, Location target, boolean isRemote, boolean isRestartable) {
    this.isRestartable = isRestartable;
    this.local = local;
    this.target = target;
    this.isRemote = isRemote;
  }

  /**
   * Reserves a new or empty folder, or one that an earlier attempt of this YARN application has
   * reserved.
   *
   * @param out path or Hadoop URL; null for the first free default name
   * @throws InvalidInputException if it is in use or cannot be written
   */
  static ResultFolder claim(@Nullable String out, SparkConf conf) {
    Location.requireLasting("--out", out, conf);
    return claim(out, SparkHadoopUtil.get().newConfiguration(conf), yarnApplication(conf));
  }

  /** As above, for the application with this ID, or for one that is never restarted. */
  static ResultFolder claim(
      @Nullable String out, Configuration hadoop, @Nullable String application) {
    try {
      return out == null || !Location.isRemote(out)
          ? claimLocal(out == null ? null : Location.localPath(out), hadoop, application)
          : claimRemote(Location.of("--out", out, hadoop), application);
    } catch (IOException e) {
      throw InvalidInputException.because("--out: cannot write to " + UrlPasswords.hidden(out), e);
    }
  }

  private static ResultFolder claimLocal(
      @Nullable Path out, Configuration hadoop, @Nullable String application) {
    OutputDirectory local = OutputDirectory.claim(out, application);
    Location target = Location.of("--out", local.path().toAbsolutePath().toString(), hadoop);
    return new ResultFolder(local, target, false, application != null);
  }

  private static ResultFolder claimRemote(Location target, @Nullable String application)
      throws IOException {
    Location marker = target.resolve(IN_USE);
    List<String> entries = target.exists() ? target.list() : List.of();
    if (entries.contains(IN_USE)) {
      require(
          marker.read().equals(application),
          "--out: %s is in use by another run, or one that was killed; name another folder",
          target);
    } else {
      require(
          entries.isEmpty(),
          "--out: %s exists and is not empty; name another folder or remove it",
          target);
      try (OutputStream owner = target.files().create(marker.path(), false)) {
        owner.write(Objects.requireNonNullElse(application, "").getBytes(StandardCharsets.UTF_8));
      }
    }
    if (application == null) {
      target.files().deleteOnExit(marker.path());
    }
    return new ResultFolder(
        OutputDirectory.claim(Files.createTempDirectory("triptych-out")),
        target,
        true,
        application != null);
  }

  /** Returns the folder for the driver's text files. */
  Path local() {
    return local.path();
  }

  /** Returns the folder that Spark writes models to. */
  Location target() {
    return target;
  }

  /** Names a file of the results for the user. */
  String shown(String file) {
    return isRemote ? target.resolve(file).toString() : local().resolve(file).toString();
  }

  /** Makes the files in {@link #local} appear in the target. */
  void publish() throws IOException {
    hasResults = true;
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
    // Without the marker, the next attempt would take checkpoints or models for somebody else's.
    boolean staysReserved = isRestartable && !hasResults && target.list().size() > 1;
    local.close(staysReserved && !isRemote);
    if (isRemote) {
      if (!hasUnpublishedFiles) {
        FileUtils.deleteDirectory(local().toFile());
      }
      if (!staysReserved) {
        target.files().delete(target.resolve(IN_USE).path(), false);
      }
      target.files().cancelDeleteOnExit(target.resolve(IN_USE).path());
    }
  }

  /**
   * Returns the ID with which YARN's cluster mode restarts a failed driver, or null elsewhere. It
   * is known before Spark starts.
   */
  static @Nullable String yarnApplication(SparkConf conf) {
    return conf.contains("spark.yarn.app.id") ? conf.get("spark.yarn.app.id") : null;
  }
}
