package dev.triptych.cli;

import dev.triptych.core.InvalidInputException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The folder that one command writes its results to. While the command runs, it holds a lock on a
 * hidden file in it, which keeps others away; the system releases the lock of a killed process. A
 * folder with anything else in it is never written to. A new one that stays empty goes.
 */
record OutputDirectory(Path path, FileChannel lock, boolean isNew) implements AutoCloseable {
  private static final String IN_USE = ".in-use";

  /**
   * Takes a new or empty folder, before hours of training.
   *
   * @param out given by the user, or null for the first free {@code triptych-out}, {@code
   *     triptych-out-2}, …
   * @throws InvalidInputException if the folder is taken or cannot be written to
   */
  static OutputDirectory claim(@Nullable Path out) {
    return claim(out, null);
  }

  /** As above; also takes a folder whose lock file names this YARN application. */
  static OutputDirectory claim(@Nullable Path out, @Nullable String application) {
    if (out == null) {
      return firstFree("triptych-out");
    }
    OutputDirectory claimed = claimed(out, application);
    if (claimed != null) {
      return claimed;
    }
    boolean inUse = Files.exists(out.resolve(IN_USE));
    throw new InvalidInputException(
        (inUse
                ? "--out: %s is in use by another run; name another folder"
                : "--out: %s exists and is not empty; name another folder or remove it")
            .formatted(out));
  }

  static OutputDirectory firstFree(String name) {
    for (int i = 1; ; i++) {
      Path folder = Path.of(i == 1 ? name : name + "-" + i);
      boolean existed = Files.exists(folder);
      try {
        OutputDirectory claimed = claimed(folder, null);
        if (claimed != null) {
          return claimed;
        }
      } catch (InvalidInputException e) {
        if (!existed) { // Otherwise it is another user's, and taken.
          throw e;
        }
      }
    }
  }

  /** Locks the hidden file, which only one process can do; null if the folder is taken. */
  private static @Nullable OutputDirectory claimed(Path folder, @Nullable String application) {
    Path inUse = folder.resolve(IN_USE);
    boolean isNew = !Files.exists(folder);
    try {
      Files.createDirectories(folder);
      // Read before locking: closing any descriptor of a file releases its lock.
      boolean isOwn =
          application != null && Files.exists(inUse) && Files.readString(inUse).equals(application);
      FileChannel lock =
          FileChannel.open(inUse, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      if (lock.tryLock() == null) {
        lock.close();
        return null;
      }
      if (application == null) {
        inUse.toFile().deleteOnExit();
      }
      OutputDirectory claimed = new OutputDirectory(folder, lock, isNew);
      try (Stream<Path> entries = Files.list(folder)) {
        if (isOwn || entries.toList().equals(List.of(inUse))) {
          lock.truncate(0)
              .write(StandardCharsets.UTF_8.encode(Objects.requireNonNullElse(application, "")));
          return claimed;
        }
      }
      claimed.close(Files.size(inUse) > 0);
      return null;
    } catch (FileAlreadyExistsException | OverlappingFileLockException e) {
      return null;
    } catch (IOException e) {
      throw new InvalidInputException("--out: cannot write to " + folder + ": " + e, e);
    }
  }

  @Override
  public void close() throws IOException {
    close(false);
  }

  /** Releases the lock; {@code keepsOwner} leaves the file that names the YARN application. */
  void close(boolean keepsOwner) throws IOException {
    // A file that stays does no harm: nobody holds its lock.
    boolean unused = !keepsOwner && path.resolve(IN_USE).toFile().delete();
    lock.close();
    boolean removed = isNew && path.toFile().delete(); // if it is empty
  }
}
