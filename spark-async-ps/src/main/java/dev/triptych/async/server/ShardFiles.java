package dev.triptych.async.server;

import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The shards of a server that was told to stop, one file each, for the server that comes after it.
 * A file is there as a whole or not at all, and is taken once: what it says is old as soon as the
 * shard goes on.
 */
final class ShardFiles {
  private static final Pattern NAME = Pattern.compile("run-([0-9a-f]{16})-shard-(\\d+)\\.state");

  private ShardFiles() {}

  /**
   * Creates the directory if necessary, and writes and deletes a file in it.
   *
   * @throws InvalidInputException if that fails
   */
  static void requireWritable(Path folder) {
    try {
      Path probe = Files.createTempFile(Files.createDirectories(folder), "probe-", ".tmp");
      try {
        Files.write(probe, new byte[1]);
      } finally {
        Files.delete(probe);
      }
    } catch (IOException e) {
      throw InvalidInputException.of(
          e,
          "%s: cannot write to %s (%s); expected a directory that this user can write"
              + " (on Kubernetes, set fsGroup)",
          Setting.SNAPSHOT_DIR,
          folder,
          e);
    }
  }

  /** Writes a shard's file. */
  static void write(Path folder, ShardId id, ShardState.Parts state) throws IOException {
    Files.createDirectories(folder);
    Path file = folder.resolve("run-%016x-shard-%s.state".formatted(id.run(), id.shard()));
    Path unfinished = Files.createTempFile(folder, "unfinished-", ".tmp");
    try {
      try (OutputStream out = Files.newOutputStream(unfinished)) {
        state.open().transferTo(out);
      }
      Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(unfinished);
    }
  }

  /**
   * Reads all files and deletes them once all of them were read.
   *
   * @throws InvalidInputException naming a file that is damaged or cannot be read; none was deleted
   */
  static Map<ShardId, ShardState> take(Path folder) {
    Map<ShardId, ShardState> states = new HashMap<>();
    if (!Files.isDirectory(folder)) {
      return states;
    }
    try (Stream<Path> entries = Files.list(folder)) {
      List<Path> files =
          entries.filter(file -> NAME.matcher(file.getFileName().toString()).matches()).toList();
      for (Path file : files) {
        String[] words = file.getFileName().toString().split("[-.]");
        long run = Long.parseUnsignedLong(words[1], 16);
        states.put(new ShardId(run, Integer.parseInt(words[3])), read(file));
      }
      for (Path file : files) {
        Files.delete(file);
      }
      return states;
    } catch (IOException e) {
      throw InvalidInputException.of(e, "%s: cannot read %s: %s", Setting.SNAPSHOT_DIR, folder, e);
    }
  }

  private static ShardState read(Path file) {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      return ShardState.read(in);
    } catch (IOException e) {
      throw new InvalidInputException(file + ": " + e.getMessage(), e);
    }
  }
}
