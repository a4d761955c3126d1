package dev.triptych.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.cli.CommandLineRun;
import dev.triptych.cli.Comparison;
import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.SparkSessions;
import java.io.StringWriter;
import java.lang.reflect.Method;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The Java blocks of docs/reference/api.md, word for word. */
@Tag("slow")
@Timeout(180)
class ApiPageIT {
  private static final String MARK = "ApiPageIT compiles and runs this block.";

  @TempDir Path folder;

  @Test
  void everyJavaBlockOfTheApiPageRuns() throws Exception {
    Path libsvm = folder.resolve("clicks.libsvm");
    CommandLineRun generated =
        CommandLineRun.of(
            "datasets", "generate", "clicklog,rows=1000,features=50", "--out", libsvm.toString());
    assertThat(generated.status()).as(generated.err()).isZero();
    Path saved = folder.resolve("saved");
    int blocks = 0;
    for (Markdown.Block block : Markdown.page("docs/reference/api.md").blocks()) {
      if (block.language().equals("java")) {
        assertThat(block.mark()).as(block.place()).contains("IT compiles and");
      }
      if (block.mark().equals(MARK)) {
        run("Block" + blocks++, block, saved, libsvm);
      }
    }
    assertThat(blocks).isEqualTo(4);
    assertThat(saved.resolve("report.html")).isNotEmptyFile();
  }

  /** Python and notebooks call these by name, so no compiler notices when one is missing. */
  @Test
  void theMethodsThatTheTextNamesExist() throws Exception {
    String text = String.join("\n", Markdown.page("docs/reference/api.md").lines());
    String section =
        text.substring(text.indexOf("## A comparison from code"), text.indexOf("## Estimators"));
    List<String> named =
        Pattern.compile("`(\\w+)\\(\\d*\\)`")
            .matcher(section)
            .results()
            .map(match -> match.group(1))
            .toList();

    assertThat(named).hasSizeGreaterThan(4);
    assertThat(Comparison.class.getMethods())
        .extracting(Method::getName)
        .containsAll(named)
        .contains("saveTo");
  }

  private void run(String name, Markdown.Block block, Path saved, Path libsvm) throws Exception {
    String imports =
        block.lines().stream()
            .filter(line -> line.startsWith("import "))
            .collect(Collectors.joining("\n"));
    String body =
        block.lines().stream()
            .filter(line -> !line.startsWith("import "))
            .collect(Collectors.joining("\n"));
    compile(
        name,
        imports
            + "\npublic final class "
            + name
            + " {\npublic static void run(org.apache.spark.sql.SparkSession spark, String folder,"
            + " String libsvmFile) throws Exception {\n"
            + body
            + "\n}\n}\n");
    try (URLClassLoader classes =
        new URLClassLoader(
            new URL[] {folder.toUri().toURL()}, Thread.currentThread().getContextClassLoader())) {
      classes
          .loadClass(name)
          .getMethod("run", SparkSession.class, String.class, String.class)
          .invoke(null, SparkSessions.local(), saved.toString(), libsvm.toString());
    }
  }

  private void compile(String name, String source) throws Exception {
    JavaFileObject file =
        new SimpleJavaFileObject(
            URI.create("string:///" + name + ".java"), JavaFileObject.Kind.SOURCE) {
          @Override
          public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return source;
          }
        };
    StringWriter messages = new StringWriter();
    boolean good =
        ToolProvider.getSystemJavaCompiler()
            .getTask(
                messages,
                null,
                null,
                List.of(
                    "-d",
                    Files.createDirectories(folder).toString(),
                    "-cp",
                    JavaProcess.testClassPath(),
                    "-proc:none"),
                null,
                List.of(file))
            .call();
    assertThat(good).as("%s%n%s", messages, source).isTrue();
  }
}
