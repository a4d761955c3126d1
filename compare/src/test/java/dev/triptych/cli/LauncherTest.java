package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code bin/triptych} in a checkout whose {@code mvn} and {@code java} only say that they ran. */
class LauncherTest {
  @TempDir Path home;

  @Test
  void aJarOlderThanTheSourcesIsNotUsedInSilence() throws Exception {
    script("tools/mvn", "touch \"$PWD/compare/target/triptych.jar\"");
    Files.createDirectories(home.resolve(".git"));
    script("tools/java", "echo ran");
    Path launcher = home.resolve("bin/triptych");
    Files.createDirectories(launcher.getParent());
    Files.copy(Path.of("..", "bin", "triptych"), launcher);
    Path source = file("core/src/main/java/Model.java");
    Path jar = file("compare/target/triptych.jar");
    file("compare/target/spark-classpath.txt");

    assertThat(run(launcher)).isEqualTo("ran\n");
    Files.setLastModifiedTime(source, FileTime.fromMillis(jar.toFile().lastModified() + 2000));
    assertThat(run(launcher)).contains("rm '" + jar.toRealPath() + "'").endsWith("ran\n");
    Files.delete(jar);
    assertThat(run(launcher)).contains("triptych: building").endsWith("ran\n");
  }

  private String run(Path launcher) throws Exception {
    ProcessBuilder builder = new ProcessBuilder(launcher.toString()).redirectErrorStream(true);
    builder.environment().remove("JAVA_HOME");
    builder.environment().put("XDG_CACHE_HOME", home.resolve("cache").toString());
    builder.environment().merge("PATH", home.resolve("tools") + ":", (path, tools) -> tools + path);
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  private void script(String name, String line) throws IOException {
    Path script = file(name);
    Files.writeString(script, "#!/usr/bin/env bash\n" + line + "\n");
    assertThat(script.toFile().setExecutable(true)).isTrue();
  }

  private Path file(String name) throws IOException {
    Path file = home.resolve(name);
    Files.createDirectories(file.getParent());
    return Files.writeString(file, "");
  }
}
