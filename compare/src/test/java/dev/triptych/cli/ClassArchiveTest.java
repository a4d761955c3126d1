package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code bin/triptych} on this JDK, with a main class that loads few classes. */
class ClassArchiveTest {
  private static final String ARCHIVED = "archived\n";
  private static final String PLAIN = "plain\n";

  @TempDir Path home;

  /** Prints whether the JVM has started from an archive of the launcher. */
  static final class Probe {
    public static void main(String[] args) throws ClassNotFoundException {
      ClassArchive.deleteListOnExit();
      if (args.length == 1) {
        Class.forName("org.apache.spark.ml.util.MLWriter", false, Probe.class.getClassLoader());
      }
      boolean isArchived =
          System.getProperty("java.vm.info").contains("sharing")
              && ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                  .anyMatch(option -> option.startsWith("-XX:SharedArchiveFile"));
      System.out.print(isArchived ? ARCHIVED : PLAIN);
      ClassArchive.update();
    }
  }

  @BeforeEach
  void install() throws IOException {
    for (String name :
        List.of(
            "bin/triptych",
            "python/triptych/train.options",
            "python/triptych/train-directives.json")) {
      Files.copy(Path.of("..", name), file(name), StandardCopyOption.COPY_ATTRIBUTES);
    }
    try (JarOutputStream jar =
        new JarOutputStream(Files.newOutputStream(file("compare/target/triptych.jar")))) {
      for (Class<?> type : List.of(Probe.class, ClassArchive.class)) {
        String name = type.getName().replace('.', '/') + ".class";
        jar.putNextEntry(new JarEntry(name));
        try (InputStream bytes = type.getResourceAsStream("/" + name)) {
          bytes.transferTo(jar);
        }
      }
    }
    Files.writeString(
        file("compare/target/spark-classpath.txt"),
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
            .filter(entry -> entry.matches(".*/(spark-[^/]*_2|scala-library|slf4j-api)[^/]*jar"))
            .collect(Collectors.joining(File.pathSeparator)));
    Path java =
        Files.writeString(
            file("jdk/bin/java"),
            "#!/usr/bin/env bash\nmain='%s'\nexec '%s/bin/java' \"${@/%s/$main}\"\n"
                .formatted(
                    Probe.class.getName(),
                    System.getProperty("java.home"),
                    Triptych.class.getName()));
    assertThat(java.toFile().setExecutable(true)).isTrue();
  }

  @Test
  void theArchiveIsMadeOnceAndReplacedWhenDamagedOrOutdated() throws Exception {
    assertThat(run("train", "--help")).isEqualTo(PLAIN);
    assertThat(cached()).isEmpty();

    List<Process> concurrent = List.of(start("train"), start("train"));
    for (Process process : concurrent) {
      assertThat(output(process)).isIn(PLAIN, ARCHIVED);
    }
    File archive = awaitArchive();
    assertThat(run("train")).isEqualTo(ARCHIVED);
    assertThat(run("predict")).isEqualTo(ARCHIVED);

    File jar = file("compare/target/triptych.jar").toFile();
    assertThat(jar.setLastModified(jar.lastModified() + 5000)).isTrue();
    assertThat(run("train")).isEqualTo(PLAIN);
    assertThat(archive).doesNotExist();
    assertThat(run("train")).isEqualTo(PLAIN);
    awaitArchive();
    assertThat(run("train")).isEqualTo(ARCHIVED);

    byte[] bytes = Files.readAllBytes(archive.toPath());
    bytes[bytes.length / 3] ^= 1;
    Files.delete(archive.toPath());
    Files.write(archive.toPath(), bytes);
    assertThat(run("train")).isEqualTo(PLAIN);
    assertThat(archive).as("the archive, within a day of the last attempt").exists();
    cached().forEach(file -> assertThat(file.setLastModified(1000)).isTrue());
    assertThat(run("train")).isEqualTo(PLAIN);
    assertThat(archive).doesNotExist();
  }

  @Test
  void aCacheFolderThatCannotBeCreatedIsIgnored() throws Exception {
    Files.writeString(file("cache"), "");

    assertThat(run("train")).isEqualTo(PLAIN);
  }

  /** Waits until the folder has only the archive and the empty marks of finished attempts. */
  private File awaitArchive() throws IOException {
    await()
        .atMost(Duration.ofMinutes(3))
        .untilAsserted(
            () -> assertThat(unmarked()).extracting(File::getName).containsExactly("classes.jsa"));
    return unmarked().get(0);
  }

  private List<File> unmarked() throws IOException {
    return cached().stream()
        .filter(file -> !file.getName().endsWith(".attempt") || file.length() > 0)
        .toList();
  }

  private List<File> cached() throws IOException {
    try (Stream<Path> folders = Files.list(home.resolve("cache/triptych/classes"))) {
      return folders.flatMap(folder -> Stream.of(folder.toFile().listFiles())).toList();
    }
  }

  private String run(String... arguments) throws Exception {
    return output(start(arguments));
  }

  private Process start(String... arguments) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(home.resolve("bin/triptych").toString());
    builder.command().addAll(List.of(arguments));
    builder.environment().keySet().removeIf(name -> name.contains("JAVA_"));
    builder.environment().put("JAVA_HOME", home.resolve("jdk").toString());
    builder.environment().put("XDG_CACHE_HOME", home.resolve("cache").toString());
    return builder.redirectErrorStream(true).start();
  }

  private static String output(Process process) throws Exception {
    assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
    String output =
        process.inputReader().lines().map(line -> line + "\n").collect(Collectors.joining());
    assertThat(process.exitValue()).as(output).isZero();
    return output;
  }

  private Path file(String name) throws IOException {
    Files.createDirectories(home.resolve(name).getParent());
    return home.resolve(name);
  }
}
