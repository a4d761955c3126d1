package dev.triptych.datasets;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.data.LabelRule;
import dev.triptych.datasets.Catalogue.DataFile;
import dev.triptych.datasets.Catalogue.Dataset;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Brings files of the catalogue into a local folder: from the mirror when one is named, else from
 * the publisher where its checksum is known. Every file's size and SHA-256 are checked, every time.
 * A file appears under its name only when it is whole and right; whatever fails is one line and
 * leaves no file behind.
 *
 * <p>No wait is without end: {@code maxSilence} bounds the wait for a byte, and a source that
 * brings less than {@value #MIN_BYTES_PER_SECOND} bytes a second is given up.
 *
 * <p>Thread-safe; several processes may fetch into one folder.
 *
 * @param folder where files are kept; made when needed
 * @param mirror in place of the publishers; null for none
 * @param maxSilence longest wait for a connection and for the next byte
 * @param progress hears how far a download is
 */
public record Fetch(Path folder, @Nullable String mirror, Duration maxSilence, Progress progress) {
  /** Names the mirror: a folder, {@code file:}, {@code http:} or {@code https:}. */
  public static final String MIRROR_VARIABLE = "TRIPTYCH_DATASETS_MIRROR";

  /** Names the local folder; default {@code ~/.triptych/datasets}. */
  public static final String FOLDER_VARIABLE = "TRIPTYCH_DATASETS_DIR";

  private static final Duration SILENCE = Duration.ofSeconds(30);
  private static final int MIN_BYTES_PER_SECOND = 1024;

  /** Hears how far a download is; called from the fetching thread. */
  public interface Progress {
    /**
     * @param file its name
     * @param bytes received so far
     * @param total expected
     */
    void received(String file, long bytes, long total);
  }

  /** The same, which tells how far it is. */
  public Fetch telling(Progress listener) {
    return new Fetch(folder, mirror, maxSilence, listener);
  }

  /**
   * As the environment says.
   *
   * @param environment of the process
   * @param mirror from the command line; null to take the environment's
   */
  public static Fetch fromEnvironment(Map<String, String> environment, @Nullable String mirror) {
    String dir = environment.get(FOLDER_VARIABLE);
    Path folder =
        dir == null || dir.isBlank()
            ? defaultFolder(Path.of(System.getProperty("user.home")))
            : Path.of(dir);
    String named = mirror == null ? environment.get(MIRROR_VARIABLE) : mirror;
    return new Fetch(
        folder,
        named == null || named.isBlank() ? null : named,
        SILENCE,
        (file, bytes, total) -> {});
  }

  /** Falls back to the temporary folder in containers, whose users often have no home. */
  static Path defaultFolder(Path home) {
    Path folder = home.resolve(".triptych").resolve("datasets");
    return Files.isWritable(home) || Files.isDirectory(folder)
        ? folder
        : Path.of(
            System.getProperty("java.io.tmpdir"),
            "triptych-datasets-" + System.getProperty("user.name"));
  }

  /**
   * A file in the local folder.
   *
   * @param path where
   * @param labelMap its labels to the problem's, for {@link LabelRule}; empty when they are the
   *     same
   * @param downloaded false when it was there already
   */
  public record Fetched(Path path, Map<Double, Double> labelMap, boolean downloaded) {}

  /**
   * The file of a split, fetched if it is not there yet.
   *
   * @throws InvalidInputException if there is no such split, or it cannot be had
   */
  public Fetched fetch(Dataset dataset, String split) {
    String name = dataset.name();
    require(
        !dataset.files().isEmpty(),
        "%s: cannot be downloaded because its license is %s; get it from %s and give the"
            + " file's path to %s",
        name,
        dataset.licence(),
        dataset.source(),
        Setting.DATA);
    List<String> splits = dataset.files().stream().map(DataFile::split).toList();
    int index = splits.indexOf(split);
    require(index >= 0, "%s: no split \"%s\", it has %s", name, split, String.join(", ", splits));
    DataFile file = dataset.files().get(index);
    DataFile.Original published = file.original();
    String prefix = mirror == null ? "" : mirror.endsWith("/") ? mirror : mirror + "/";
    DataFile.Original mirrored =
        new DataFile.Original(prefix + file.path(), file.bytes(), file.sha256(), Map.of());
    for (DataFile.Original form :
        published == null ? List.of(mirrored) : List.of(mirrored, published)) {
      Path there = folder.resolve(name).resolve(form.fileName());
      if (isRight(there, form)) {
        return new Fetched(there, form.labelMap(), false);
      }
    }
    DataFile.Original source = mirror == null ? published : mirrored;
    if (source == null) {
      throw new InvalidInputException(
          "%s: %s has no verifiable download; set a mirror with %s (described at %s)"
              .formatted(name, file.fileName(), MIRROR_VARIABLE, dataset.source()));
    }
    Path target = folder.resolve(name).resolve(source.fileName());
    download(source, target, folder.resolve(name));
    return new Fetched(target, source.labelMap(), true);
  }

  private static boolean isRight(Path file, DataFile.Original wanted) {
    try {
      return Files.isRegularFile(file)
          && Files.size(file) == wanted.bytes()
          && sha256(file).equals(wanted.sha256());
    } catch (IOException e) {
      throw InvalidInputException.because(file + ": cannot be read", e);
    }
  }

  private static String sha256(Path file) throws IOException {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      try (InputStream in = new DigestInputStream(Files.newInputStream(file), digest)) {
        in.transferTo(OutputStream.nullOutputStream());
      }
      return HexFormat.of().formatHex(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Gets a file under another name first, and gives it its own when it is right. */
  private void download(DataFile.Original source, Path target, Path parent) {
    Path part;
    try {
      Files.createDirectories(parent);
      // A temporary file would be private whatever the umask, also in a shared folder.
      part = Files.createFile(parent.resolve(source.fileName() + UUID.randomUUID() + ".part"));
    } catch (IOException e) {
      throw InvalidInputException.because(parent + ": cannot be written", e);
    }
    // A killed process (Ctrl-C) leaves nothing either.
    part.toFile().deleteOnExit();
    try {
      receive(source, part);
      String wanted = source.sha256();
      String got = sha256(part);
      require(got.equals(wanted), "%s: expected SHA-256 %s, got %s", source.url(), wanted, got);
      Files.move(part, target, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      throw InvalidInputException.because(target + ": cannot be written", e);
    } finally {
      part.toFile().delete();
    }
  }

  private void receive(DataFile.Original source, Path part) throws IOException {
    long received = 0;
    try (OutputStream out = Files.newOutputStream(part);
        InputStream in = open(source.url())) {
      byte[] buffer = new byte[1 << 16];
      long begin = System.nanoTime();
      int length = in.read(buffer);
      while (length >= 0 && received <= source.bytes()) {
        write(out, buffer, length);
        received += length;
        progress.received(source.fileName(), Math.min(received, source.bytes()), source.bytes());
        double seconds = (System.nanoTime() - begin) / 1e9;
        if (seconds > maxSilence.toSeconds() && received < MIN_BYTES_PER_SECOND * seconds) {
          throw new IOException("only %s bytes in %.0f seconds".formatted(received, seconds));
        }
        length = in.read(buffer);
      }
    } catch (InvalidInputException e) {
      throw e;
    } catch (NoSuchFileException | FileNotFoundException e) {
      throw new InvalidInputException(source.url() + ": cannot be fetched: no such file", e);
    } catch (IOException | IllegalArgumentException e) {
      throw InvalidInputException.because(source.url() + ": cannot be fetched", e);
    }
    require(
        received == source.bytes(),
        "%s: expected %s bytes, got %s",
        source.url(),
        source.bytes(),
        received > source.bytes() ? "more" : received);
  }

  private void write(OutputStream out, byte[] buffer, int length) {
    try {
      out.write(buffer, 0, length);
    } catch (IOException e) {
      throw InvalidInputException.because(folder + ": cannot be written", e);
    }
  }

  /** Any of {@code http://host/a}, {@code file:/a/b}, the relative {@code file:../a}, a path. */
  private InputStream open(String from) throws IOException {
    if (!from.matches("(file|https?):.*")) {
      return Files.newInputStream(Path.of(from));
    }
    URLConnection connection = URI.create(from).toURL().openConnection();
    int millis = Math.toIntExact(maxSilence.toMillis());
    connection.setConnectTimeout(millis);
    connection.setReadTimeout(millis);
    connection.setRequestProperty("User-Agent", "triptych");
    if (connection instanceof HttpURLConnection http
        && http.getResponseCode() != HttpURLConnection.HTTP_OK) {
      // Only redirects within one protocol are followed.
      String location = http.getHeaderField("Location");
      http.disconnect();
      throw new IOException(
          "expected HTTP status 200, got %s%s"
              .formatted(
                  http.getResponseCode(), location == null ? "" : " and the address " + location));
    }
    return connection.getInputStream();
  }
}
