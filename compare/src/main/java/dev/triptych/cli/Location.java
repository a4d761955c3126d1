package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.files.UrlPasswords;
import dev.triptych.spark.read.DataFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkConf;
import org.apache.spark.deploy.SparkHadoopUtil;
import org.jspecify.annotations.Nullable;

/**
 * A file or folder of results. A URL is resolved by Hadoop; a plain path is always local, whatever
 * the cluster's default file system is.
 */
record Location(FileSystem files, Path path) {
  private static final Pattern URL = Pattern.compile("[a-zA-Z][\\w+.-]+:/.*");

  /** Resolves the value of an option, with the Hadoop settings among Spark's. */
  static Location of(String option, String name, SparkConf conf) {
    return of(option, name, SparkHadoopUtil.get().newConfiguration(conf));
  }

  static Location of(String option, String name, Configuration hadoop) {
    require(!name.isBlank(), "%s: expected a path or URL, got nothing", option);
    try {
      Path path =
          isRemote(name)
              ? new Path(name)
              : new Path("file", null, localPath(name).toAbsolutePath().toString());
      FileSystem files = path.getFileSystem(HadoopConf.withUmask(hadoop));
      // The raw file system writes no checksum files.
      return new Location(
          files instanceof LocalFileSystem local ? local.getRawFileSystem() : files,
          files.makeQualified(path));
    } catch (IOException | RuntimeException e) {
      throw InvalidInputException.because(option + ": cannot open " + name, e);
    }
  }

  static boolean isRemote(String name) {
    return URL.matcher(name).matches() && !name.startsWith("file:");
  }

  /** Converts a plain path or a {@code file:} URL. */
  static java.nio.file.Path localPath(String name) {
    return java.nio.file.Path.of(
        name.startsWith("file:/") ? new Path(name).toUri().getPath() : name);
  }

  Location resolve(String child) {
    return new Location(files, new Path(path, new Path(null, null, "./" + child)));
  }

  Location parent() {
    return new Location(files, path.getParent());
  }

  /** Returns the form that Spark's readers and writers take. It may contain a password. */
  String url() {
    return path.toString();
  }

  boolean exists() throws IOException {
    return files.exists(path);
  }

  /** Resolves an {@code --out} that must not exist yet, and creates its folder. */
  static Location ofNew(String out, SparkConf conf) {
    requireLasting("--out", out, conf);
    Location target = of("--out", out, conf);
    target.requireNew("--out");
    return target;
  }

  /** Rejects an option's target that exists or whose folder cannot be created. */
  void requireNew(String option) {
    try {
      require(!exists(), "%s: %s exists; name another file or remove it", option, this);
      require(files.mkdirs(path.getParent()), "%s: cannot create the folder %s", option, parent());
    } catch (IOException e) {
      throw InvalidInputException.because(option + ": cannot write to " + this, e);
    }
  }

  /** Returns the names in this folder, sorted. */
  List<String> list() throws IOException {
    return Arrays.stream(files.listStatus(path))
        .map(entry -> entry.getPath().getName())
        .sorted()
        .toList();
  }

  String read() throws IOException {
    try (InputStream in = files.open(path)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** Writes or replaces a file. A failed write leaves the old content. */
  void write(String text) throws IOException {
    Location temporary = hiddenSibling(".tmp");
    Location old = hiddenSibling(".old");
    try {
      try (OutputStream out = files.create(temporary.path)) {
        out.write(text.getBytes(StandardCharsets.UTF_8));
      }
      // HDFS and object stores do not rename onto an existing file.
      boolean replaces = exists();
      if (replaces) {
        files.delete(old.path, false);
        renameTo(old);
      }
      try {
        temporary.renameTo(this);
      } catch (IOException e) {
        if (replaces) {
          old.renameTo(this);
        }
        throw e;
      }
      files.delete(old.path, false);
    } finally {
      files.delete(temporary.path, false);
    }
  }

  private Location hiddenSibling(String suffix) {
    return parent().resolve("." + path.getName() + suffix);
  }

  void renameTo(Location target) throws IOException {
    if (!files.rename(path, target.path)) {
      throw new IOException("cannot rename " + this + " to " + target);
    }
  }

  /** Returns the name for messages, without a password. */
  @Override
  public String toString() {
    return UrlPasswords.hidden(DataFiles.shown(path.toUri()));
  }

  /**
   * Refuses a relative local path in cluster mode. Spark chooses the driver's working folder, and
   * results in it are lost. An absolute path may be a shared mount.
   *
   * @param name null for a default in the working folder
   */
  static void requireLasting(String option, @Nullable String name, SparkConf conf) {
    // A driver's pod submits the application again, in client mode.
    boolean isClusterMode =
        conf.get("spark.submit.deployMode", "client").equals("cluster")
            || conf.getBoolean("spark.kubernetes.submitInDriver", false);
    require(
        !isClusterMode || (name != null && (isRemote(name) || localPath(name).isAbsolute())),
        "%s: expected a URL such as hdfs:///... or the absolute path of a shared mount, because in"
            + " cluster mode the driver's working folder is deleted with the application",
        option);
  }
}
