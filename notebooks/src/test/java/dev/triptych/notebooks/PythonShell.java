package dev.triptych.notebooks;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.spark.sql.SparkSession;
import org.apache.zeppelin.interpreter.ZeppelinContext;
import org.jspecify.annotations.Nullable;
import py4j.GatewayServer;

/**
 * {@code %spark.pyspark} without IPython. Zeppelin's own scripts evaluate the code and provide
 * {@code z}; this class is their Java side, which Zeppelin does not publish for Spark 4.
 */
final class PythonShell implements AutoCloseable {
  static final String REQUIREMENT = "PYSPARK_PYTHON must name a Python with pyspark and pandas";

  private static final String PYTHON = System.getenv().getOrDefault("PYSPARK_PYTHON", "python3");
  private static final Path SCRIPTS = Path.of("target", "zeppelin-python", "python");
  private static final Path LOG = Path.of("target", "python.log");
  private static final long PATIENCE_SECONDS = 150;

  /** Attaches PySpark to the JVM's session, as Zeppelin does before the first paragraph. */
  private static final String FIRST =
      """
      from py4j.java_gateway import java_import
      from pyspark import SparkConf, SparkContext
      from pyspark.sql import SparkSession

      for name in ("SparkEnv", "SparkConf", "api.java.*", "api.python.*", "ml.python.*",
                   "mllib.api.python.*", "resource.*", "sql.*", "sql.api.python.*"):
          java_import(gateway.jvm, "org.apache.spark." + name)
      java_import(gateway.jvm, "scala.Tuple2")
      session = gateway.entry_point.getSparkSession()
      jsc = gateway.jvm.JavaSparkContext(session.sparkContext())
      sc = SparkContext(jsc=jsc, gateway=gateway, conf=SparkConf(_jvm=gateway.jvm, _jconf=jsc.getConf()))
      spark = SparkSession(sc, session)
      """;

  private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
  private final BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
  private final SparkSession spark;
  private final ZeppelinContext z;
  private final GatewayServer gateway;
  private final Process process;
  private volatile OutputStream output = OutputStream.nullOutputStream();

  PythonShell(SparkSession spark, ZeppelinContext z) throws IOException, InterruptedException {
    this.spark = spark;
    this.z = z;
    String secret = UUID.randomUUID().toString();
    InetAddress loopback = InetAddress.getLoopbackAddress();
    gateway =
        new GatewayServer.GatewayServerBuilder(new EntryPoint())
            .javaAddress(loopback)
            .javaPort(0)
            .authToken(secret)
            .build();
    gateway.start();
    ProcessBuilder python =
        new ProcessBuilder(
            PYTHON,
            SCRIPTS.resolve("zeppelin_python.py").toString(),
            loopback.getHostAddress(),
            String.valueOf(gateway.getListeningPort()));
    python.environment().put("PY4J_GATEWAY_SECRET", secret);
    // PySpark warns of pandas 3, with the path of its own installation.
    python.environment().put("PYTHONWARNINGS", "ignore:PySpark does not yet fully support pandas");
    python
        .environment()
        .merge(
            "PYTHONPATH",
            Path.of("..", "python").toAbsolutePath().toString(),
            (theirs, ours) -> ours + File.pathSeparator + theirs);
    try {
      process = python.redirectErrorStream(true).redirectOutput(LOG.toFile()).start();
    } catch (IOException e) {
      gateway.shutdown();
      throw new IOException(REQUIREMENT, e);
    }
    String error = run(FIRST, OutputStream.nullOutputStream());
    if (error != null) {
      close();
      throw new IOException(REQUIREMENT + ": " + error);
    }
  }

  static boolean isAvailable() throws InterruptedException {
    Process check;
    try {
      check =
          new ProcessBuilder(PYTHON, "-c", "import pandas, pyspark")
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
    } catch (IOException e) {
      return false;
    }
    try {
      return check.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS) && check.exitValue() == 0;
    } finally {
      check.destroyForcibly();
    }
  }

  /** Runs code, which prints to {@code out}. Returns what went wrong, or null. */
  @Nullable String run(String code, OutputStream out) throws IOException, InterruptedException {
    output = out;
    requests.add(new Request(code, false, false));
    for (long second = 0; second < PATIENCE_SECONDS; second++) {
      Reply reply = replies.poll(1, TimeUnit.SECONDS);
      if (reply != null) {
        return reply.failed() ? reply.text() : null;
      }
      if (!process.isAlive()) {
        return "Python exited: " + Files.readString(LOG);
      }
    }
    return "Python did not finish within " + PATIENCE_SECONDS + " s";
  }

  @Override
  public void close() {
    process.destroyForcibly();
    // Releases the gateway's thread, which waits for the next request.
    requests.add(new Request("", false, false));
    gateway.shutdown();
  }

  private record Reply(String text, boolean failed) {}

  /** A paragraph, with the accessors that Zeppelin's script calls. Public for Py4J. */
  public record Request(String statements, boolean isForCompletion, boolean isCallHooks) {}

  /** What Zeppelin's script calls. Public for Py4J. */
  public final class EntryPoint {
    public SparkSession getSparkSession() {
      return spark;
    }

    public ZeppelinContext getZeppelinContext() {
      return z;
    }

    public void onPythonScriptInitialized(long pid) {
      // Requests wait in their queue until the script asks for them.
    }

    /** Returns null after a long wait, which the script reports as an error. */
    public @Nullable Request getStatements() throws InterruptedException {
      return requests.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
    }

    public void appendOutput(String text) throws IOException {
      output.write(text.getBytes(StandardCharsets.UTF_8));
    }

    public void setStatementsFinished(String text, boolean failed) {
      replies.add(new Reply(text, failed));
    }
  }
}
