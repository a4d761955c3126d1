package dev.triptych.cli;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.lang.management.ManagementFactory;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Maintains the class-data archive (AppCDS) from which our launchers start the JVM.
 *
 * <p>A launcher names a folder for its JDK and class path in {@code triptych.classArchive}. If the
 * folder has {@code classes.jsa}, the launcher passes it to the JVM, which ignores an archive that
 * is damaged or was made for another JDK build or other jars. Otherwise it lets the JVM list the
 * loaded classes in the file {@code triptych.classList}, and a background process archives them.
 */
final class ClassArchive {
  private static final String ARCHIVE = "classes.jsa";

  /** A run without this class saved no model, so it has loaded too few classes for later runs. */
  private static final String MODEL_WRITER = "org/apache/spark/ml/util/MLWriter";

  private static final Duration DUMP_TIMEOUT = Duration.ofMinutes(15);
  private static final Duration RETRY_INTERVAL = Duration.ofDays(1);
  private static final int MAX_ARCHIVES = 3;

  private ClassArchive() {}

  /** Deletes this run's list of classes when the JVM exits, whatever its status. */
  static void deleteListOnExit() {
    String classList = System.getProperty("triptych.classList");
    if (classList != null) {
      new File(classList).deleteOnExit();
    }
  }

  /** Starts to make a missing archive, or deletes one that the JVM ignored. Never throws. */
  static void update() {
    String folder = System.getProperty("triptych.classArchive");
    String classList = System.getProperty("triptych.classList");
    if (folder == null) {
      return;
    }
    boolean isSharing = System.getProperty("java.vm.info", "").contains("sharing");
    try {
      if (classList == null && !isSharing && isDue(attempt(Path.of(folder)))) {
        Files.deleteIfExists(Path.of(folder, ARCHIVE));
      } else if (classList != null && isSharing && isDue(attempt(Path.of(folder)))) {
        startDump(Path.of(folder), Files.readAllLines(Path.of(classList)));
      }
    } catch (IOException | RuntimeException | LinkageError ignored) {
      // Without an archive, the next run only starts more slowly.
    }
  }

  /** Returns the file that holds the class list during a dump, and marks the attempt afterward. */
  private static Path attempt(Path folder) {
    List<Object> build = new ArrayList<>(List.of(System.getProperty("java.vm.version")));
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
      File jar = new File(entry);
      build.addAll(List.of(entry, jar.length(), jar.lastModified()));
    }
    return folder.resolve("%08x.attempt".formatted(build.hashCode()));
  }

  private static boolean isDue(Path attempt) {
    return System.currentTimeMillis() - attempt.toFile().lastModified() > RETRY_INTERVAL.toMillis();
  }

  private static void startDump(Path folder, List<String> classes) throws IOException {
    if (classes.stream().noneMatch(line -> line.startsWith(MODEL_WRITER))) {
      return;
    }
    try (Stream<Path> files = Files.list(folder)) {
      // Earlier attempts, and the leftovers of killed processes.
      files.filter(ClassArchive::isDue).forEach(file -> file.toFile().delete());
    }
    Path attempt = attempt(folder);
    // Only one of several concurrent runs creates the file. The last line may be incomplete.
    Files.write(attempt, classes.subList(0, classes.size() - 1), StandardOpenOption.CREATE_NEW);
    String compressesPointers =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
            .getVMOption("UseCompressedOops")
            .getValue();
    startJava("-Xmx32m", ClassArchive.class.getName(), attempt.toString(), compressesPointers);
  }

  /** The background process. Takes the class list, and whether the JVM compresses pointers. */
  public static void main(String[] args) throws IOException, InterruptedException {
    Path attempt = Path.of(args[0]);
    Path partial = Path.of(attempt + ".partial");
    try {
      Process dump =
          startJava(
              "-Xshare:dump",
              "-Xmx1g",
              "--add-modules=jdk.incubator.vector",
              "-XX:" + (Boolean.parseBoolean(args[1]) ? "+" : "-") + "UseCompressedOops",
              "-XX:SharedClassListFile=" + attempt,
              "-XX:SharedArchiveFile=" + partial,
              "-XX:+SuppressFatalErrorMessage");
      if (!dump.waitFor(DUMP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        dump.destroyForcibly();
      } else if (dump.exitValue() == 0) {
        try (FileChannel written = FileChannel.open(partial)) {
          written.force(true);
        }
        Files.move(partial, attempt.resolveSibling(ARCHIVE), StandardCopyOption.ATOMIC_MOVE);
        deleteOldArchives(attempt.resolveSibling(".."));
      }
    } finally {
      Files.deleteIfExists(partial);
      Files.write(attempt, new byte[0]);
    }
  }

  /** Bounds the space that the archives of former JDKs and installations take. */
  private static void deleteOldArchives(Path cache) throws IOException {
    try (Stream<Path> folders = Files.list(cache)) {
      folders
          .map(folder -> folder.resolve(ARCHIVE).toFile())
          .sorted(Comparator.comparingLong(File::lastModified).reversed())
          .skip(MAX_ARCHIVES)
          .forEach(File::delete);
    }
  }

  /** Starts this JDK with this class path, at low priority and without our standard streams. */
  private static Process startJava(String... arguments) throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command =
        new ArrayList<>(List.of("nice", java, "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(arguments));
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectOutput(Redirect.DISCARD)
            .redirectError(Redirect.DISCARD);
    // These may name agents and log files, which are meant for the user's run.
    List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS")
        .forEach(builder.environment()::remove);
    return builder.start();
  }
}
