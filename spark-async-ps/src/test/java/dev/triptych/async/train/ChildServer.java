package dev.triptych.async.train;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.spark.transport.Address;
import dev.triptych.testing.JavaProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A {@link ServerMain} that runs. Closing it is {@code kill -9}. */
record ChildServer(JavaProcess process, Address address) implements AutoCloseable {
  private static final Duration START_WAIT = Duration.ofSeconds(60);
  private static final Pattern LISTENING = Pattern.compile("listening on (\\S+):(\\d+)");

  static ChildServer start(int port) {
    JavaProcess process =
        JavaProcess.of("server", ServerMain.class.getName())
            .jvmOptions("-Xmx256m")
            .arguments(String.valueOf(port))
            .start();
    try {
      var line = process.awaitOutput(LISTENING, START_WAIT);
      return new ChildServer(process, new Address(line.group(1), Integer.parseInt(line.group(2))));
    } catch (Throwable t) {
      process.close();
      throw t;
    }
  }

  /** Suspends the servers together, and blocks until they run again. */
  static void pause(Duration length, ChildServer... servers) {
    String pids =
        Stream.of(servers).map(server -> " " + server.process.pid()).collect(Collectors.joining());
    String script =
        "kill -STOP%s && sleep %d && kill -CONT%1$s".formatted(pids, length.toSeconds());
    try {
      assertThat(new ProcessBuilder("sh", "-c", script).start().onExit())
          .succeedsWithin(length.plus(START_WAIT))
          .returns(0, Process::exitValue);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    process.close();
  }
}
