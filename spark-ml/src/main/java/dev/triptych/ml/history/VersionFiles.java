package dev.triptych.ml.history;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.incremental.FeatureRows;
import dev.triptych.core.incremental.KeptRows;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FileUtil;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.fs.StreamCapabilities;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The files {@code version-N} of a learner. Each has a {@link Version} as JSON, {@link FeatureRows}
 * and, from format 2, {@link KeptRows}, each with a checksum. A file appears by a rename, and never
 * changes. A file {@code empty-ID} records a stream's latest batch without rows. A learner on IDs
 * also has subfolders {@code table-N-*}, each of which is complete before a version names it.
 */
final class VersionFiles {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern NAME = Pattern.compile("version-(\\d{10})");
  private static final Pattern UNFINISHED = Pattern.compile("\\.unfinished-(\\d{10})-.*");
  private static final Pattern EMPTY = Pattern.compile("empty-(\\d{1,18})");
  private static final Pattern TABLE = Pattern.compile("table-(\\d{10})-.*");
  private static final int BUFFER = 1 << 16;

  private final FileSystem files;
  private final Path folder;

  /** Receives the parts of a file that follow its header. */
  interface Body {
    void read(Version header, InputStream in) throws IOException;
  }

  VersionFiles(String path, Configuration conf) throws IOException {
    folder = new Path(path);
    FileSystem named = folder.getFileSystem(conf);
    // Hadoop's checksum files would not move atomically with ours.
    files = named instanceof LocalFileSystem local ? local.getRawFileSystem() : named;
  }

  /** Returns 0 if there is no version. */
  long latest() throws IOException {
    return Arrays.stream(list()).mapToLong(file -> number(NAME, file)).reduce(0, Math::max);
  }

  /** Returns the highest ID of an empty batch, or −1. */
  long latestEmpty() throws IOException {
    return Arrays.stream(list()).mapToLong(file -> number(EMPTY, file)).reduce(-1, Math::max);
  }

  void recordEmpty(long id) throws IOException {
    Path marker = path("empty-%d", Math.max(0, id));
    files.create(marker, true).close();
    for (Path file : list()) {
      if (number(EMPTY, file) >= 0 && !file.getName().equals(marker.getName())) {
        files.delete(file, false);
      }
    }
  }

  private Path[] list() throws IOException {
    try {
      if (files instanceof RawLocalFileSystem local) { // Its own listing fails if a file vanishes.
        String[] names = Objects.requireNonNullElse(local.pathToFile(folder).list(), new String[0]);
        return Arrays.stream(names)
            .filter(name -> !name.contains(":"))
            .map(name -> new Path(folder, name))
            .toArray(Path[]::new);
      }
      return FileUtil.stat2Paths(files.listStatus(folder));
    } catch (FileNotFoundException e) {
      return new Path[0];
    }
  }

  private static long number(Pattern pattern, Path file) {
    Matcher name = pattern.matcher(file.getName());
    return name.matches() ? Long.parseLong(name.group(1)) : -1;
  }

  private Path path(String format, long number) {
    return new Path(folder, String.format(Locale.ROOT, format, number));
  }

  /** Returns when a version was written. */
  long time(long number) throws IOException {
    return files.getFileStatus(path("version-%010d", number)).getModificationTime();
  }

  /** Returns a version's header, and passes the rest on unless there is no receiver. */
  Version read(long number, @Nullable Body receiver) throws IOException {
    Path file = path("version-%010d", number);
    try (InputStream in = new BufferedInputStream(files.open(file), BUFFER)) {
      StateReader header = new StateReader(in);
      byte[] bytes = header.readBytes(Integer.MAX_VALUE);
      header.finish();
      JsonNode json = JSON.readTree(bytes);
      int format = json.path("format").asInt();
      if (format < 1 || format > Version.FORMAT) {
        throw new IOException(
            "%s has format %s, expected at most %s; upgrade Triptych"
                .formatted(file.getName(), json.path("format"), Version.FORMAT));
      }
      Version version = JSON.treeToValue(json, Version.class);
      if (version.number() != number) {
        throw new DamagedStateException("it is version " + version.number());
      } else if (receiver != null) {
        receiver.read(version, in);
      }
      return version;
    } catch (DamagedStateException e) {
      throw new IOException(
          "%s is damaged (%s); restore it, or delete it and the later versions and send their batches again"
              .formatted(file.getName(), e.getMessage()),
          e);
    }
  }

  /**
   * Adds a version with these rows and the earlier ones that they do not replace. Returns false if
   * another writer has added this version or a later one.
   */
  boolean add(Version version, FeatureRows rows, FeatureRows earlier, KeptRows kept)
      throws IOException {
    Path unfinished = path(".unfinished-%010d-" + UUID.randomUUID(), version.number());
    try {
      try (FSDataOutputStream file = files.create(unfinished, false)) {
        OutputStream out = new BufferedOutputStream(file, BUFFER);
        new StateWriter(out).putBytes(JSON.writeValueAsBytes(version)).finish();
        rows.writeTo(new StateWriter(out), earlier);
        kept.writeTo(new StateWriter(out), version.snapshot() == version.number());
        out.flush();
        if (file.hasCapability(StreamCapabilities.HSYNC)) {
          file.hsync();
        }
      }
      return latest() == version.number() - 1
          && publish(unfinished, path("version-%010d", version.number()));
    } finally {
      try {
        files.delete(unfinished, false);
      } catch (IOException | RuntimeException e) { // The next version prunes it.
        LoggerFactory.getLogger(VersionFiles.class).debug("cannot remove {}", unfinished.getName());
      }
    }
  }

  /** A local rename would replace the file of a concurrent writer, whereas a hard link fails. */
  private boolean publish(Path unfinished, Path file) throws IOException {
    try {
      if (files instanceof RawLocalFileSystem local) {
        Files.createLink(local.pathToFile(file).toPath(), local.pathToFile(unfinished).toPath());
        return true;
      }
    } catch (FileSystemException | UnsupportedOperationException e) {
      LoggerFactory.getLogger(VersionFiles.class)
          .debug("no hard link to {}: {}", file, e.toString());
    }
    if (!files.exists(file) && files.rename(unfinished, file)) {
      return true;
    } else if (!files.exists(file)) {
      throw new IOException("cannot create " + file.getName());
    }
    return false;
  }

  /**
   * Deletes the versions before {@code first}, and what crashed writers left up to {@code latest}.
   */
  void prune(long first, long latest) throws IOException {
    for (Path file : list()) {
      long version = number(NAME, file);
      long attempt = number(UNFINISHED, file);
      if ((version > 0 && version < first) || (attempt > 0 && attempt <= latest)) {
        files.delete(file, false);
      }
    }
  }

  static String newTableName(long version) {
    return String.format(Locale.ROOT, "table-%010d-%s", version, UUID.randomUUID());
  }

  Path pathOf(String table) {
    return new Path(files.makeQualified(folder), table);
  }

  boolean hasTable(String name) throws IOException {
    return files.exists(pathOf(name));
  }

  /**
   * Deletes the other tables, except those that a writer has begun after version {@code latest}.
   */
  void pruneTables(Set<String> needed, long latest) throws IOException {
    for (Path table : list()) {
      long version = number(TABLE, table);
      if (version > 0 && version <= latest && !needed.contains(table.getName())) {
        files.delete(table, true);
      }
    }
  }
}
