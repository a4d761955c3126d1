package dev.triptych.async.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.testing.SparkSessions;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The loop in the tour, word for word. */
@Tag("slow")
@Timeout(300)
class ReadmeIT {
  private static final String MARK = "<!-- ReadmeIT compiles and runs this block. -->";
  private static final String CLASS = "dev.triptych.async.api.ReadmeLines";

  @Test
  void theLoopInTheReadmeCompilesAndFitsTheLine() throws Exception {
    compile(
        CLASS,
        """
        package dev.triptych.async.api;
        import java.util.ArrayList;
        import java.util.List;
        import org.apache.spark.api.java.JavaRDD;
        import org.apache.spark.api.java.JavaSparkContext;
        public final class ReadmeLines {
          public static double[] run(JavaSparkContext spark, JavaRDD<double[]> points) {
            double[] weights;
        %s
            return weights;
          }
        }
        """
            .formatted(lines()));
    try (SparkSession session =
        SparkSessions.local(Map.of("spark.master", "local[4,4]", "spark.ui.enabled", "false"))) {
      JavaSparkContext spark = new JavaSparkContext(session.sparkContext());
      List<double[]> points = new ArrayList<>();
      for (int k = 0; k < 80; k++) {
        double x = (k * 37 % 80) / 40.0 - 1;
        points.add(new double[] {x, 2 - 3 * x});
      }
      double[] weights =
          (double[])
              Class.forName(CLASS)
                  .getMethod("run", JavaSparkContext.class, JavaRDD.class)
                  .invoke(null, spark, spark.parallelize(points, 4));
      assertThat(weights).containsExactly(new double[] {2, -3}, within(1e-3));
    }
  }

  @Test
  void theFunctionOfThePageCountsOnTheServers() throws Exception {
    compile("com.acme.CountAbove", block("<!-- ReadmeIT compiles and calls this block. -->"));
    var function = Class.forName("com.acme.CountAbove").asSubclass(ServerFunction.class);
    try (SparkSession session =
            SparkSessions.local(Map.of("spark.master", "local[4,4]", "spark.ui.enabled", "false"));
        ParameterRun run = ParameterRun.open(session.sparkContext(), 3, 1);
        WorkerClient client = run.handle().connect(0)) {
      assertThat(client.pull()).containsOnly(0);
      client.push(new double[] {-10, -4, -6});
      assertThat(client.pull()).containsExactly(new double[] {1, 0.4, 0.6}, within(1e-12));
      assertThat(run.call(function, 0.5)).containsExactly(2);
    }
  }

  private static String block(String mark) throws Exception {
    String readme = Files.readString(Path.of("..", "docs", "reference", "api.md").toRealPath());
    int begin = readme.indexOf("```java\n", readme.indexOf(mark)) + "```java\n".length();
    return readme.substring(begin, readme.indexOf("```", begin));
  }

  private static String lines() throws Exception {
    String block = block(MARK);
    assertThat(block).contains("ParameterRun.open", "client.pull()");
    return block;
  }

  /** To where this test's own classes are, so that Spark's tasks find it. */
  private static void compile(String name, String source) throws Exception {
    Path classes =
        Path.of(ReadmeIT.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    JavaFileObject file =
        new SimpleJavaFileObject(
            URI.create("string:///" + name.replace('.', '/') + ".java"),
            JavaFileObject.Kind.SOURCE) {
          @Override
          public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return source;
          }
        };
    StringWriter messages = new StringWriter();
    List<String> options =
        List.of(
            "-d", classes.toString(), "-cp", System.getProperty("java.class.path"), "-proc:none");
    boolean good = compiler.getTask(messages, null, null, options, null, List.of(file)).call();
    assertThat(good).as("%s%n%s", messages, source).isTrue();
  }
}
