package dev.triptych.cli;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Reads from Linux's /proc on which TCP ports a process listens. */
final class ListeningPorts {
  private static final String LISTEN = "0A";

  private ListeningPorts() {}

  static Set<Integer> of(ProcessHandle process) {
    Set<Integer> ports = new TreeSet<>();
    Map<String, Integer> bySocket = bySocket();
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/" + process.pid(), "fd"))) {
      descriptors
          .map(ListeningPorts::target)
          .filter(bySocket::containsKey)
          .forEach(socket -> ports.add(bySocket.get(socket)));
    } catch (IOException | UncheckedIOException e) {
      // The process has ended.
    }
    return ports;
  }

  private static Map<String, Integer> bySocket() {
    Map<String, Integer> ports = new HashMap<>();
    for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
      try {
        for (String line : Files.exists(table) ? Files.readAllLines(table) : List.<String>of()) {
          String[] fields = line.strip().split("\\s+");
          if (fields[3].equals(LISTEN)) {
            ports.put("socket:[" + fields[9] + "]", Integer.parseInt(fields[1].split(":")[1], 16));
          }
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return ports;
  }

  private static String target(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException e) {
      return "closed";
    }
  }
}
