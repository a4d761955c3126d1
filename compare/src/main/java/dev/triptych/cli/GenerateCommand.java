package dev.triptych.cli;

import static dev.triptych.cli.output.Text.text;
import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.cli.output.ClusterMode;
import dev.triptych.cli.progress.TaskProgress;
import dev.triptych.core.data.ExampleGenerator;
import dev.triptych.datasets.RowText;
import dev.triptych.datasets.SyntheticSpec;
import dev.triptych.spark.write.PartFiles;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkConf;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.deploy.SparkHadoopUtil;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Writes generated examples as text, in parallel on Spark. */
@Command(
    name = "generate",
    description = {
      "Generate examples on Spark and write them as text: LIBSVM, or for ratings CSV.",
      "SPEC is KIND,key=value,…: clicklog, gaussian, heterogeneous, interactions or"
          + " ratings; datasets describe KIND lists the keys and their defaults. A row"
          + " depends on its number and the seed only. Rows are streamed, so the dataset may"
          + " exceed memory."
    })
final class GenerateCommand extends Subcommand {
  private static final String FILE_NAMES = ".*\\.(libsvm|svm|txt|csv)(\\.gz)?|.*\\.gz";
  private static final long PART_BYTES = 128L << 20;
  private static final int ROWS_PER_PART = 1000;
  private static final int MAX_PARTS = 100_000;
  private static final int TRIED_ROWS = 20;

  @Parameters(
      paramLabel = "SPEC",
      description = "Generator spec, such as clicklog,rows=1000000,features=100000.")
  String text = "";

  @Option(
      names = "--out",
      required = true,
      paramLabel = "FOLDER|FILE",
      description =
          "New directory for the training rows, one file per partition, on any Hadoop file"
              + " system. A name ending in .libsvm, .svm, .txt, .csv or .gz produces a single file.")
  String out = "";

  @Option(
      names = "--test-out",
      paramLabel = "FOLDER|FILE",
      description = "Like --out, for the test rows.")
  @Nullable String testOut;

  @Option(
      names = "--parts",
      paramLabel = "N",
      description =
          "Partitions to write in parallel (default: one per core, or more to keep each"
              + " within 128 MB).")
  @Nullable Integer parts;

  @Option(names = "--gzip", description = "Compress the files in the output directory.")
  boolean gzip;

  @Option(names = "--no-progress", description = "Suppress progress output.")
  boolean noProgress;

  @Mixin SparkOptions spark = new SparkOptions();

  @Override
  public Integer call() throws IOException {
    SyntheticSpec synthetic = SyntheticSpec.parse(text);
    require(
        parts == null || (parts >= 1 && parts <= MAX_PARTS),
        "--parts: expected a whole number from 1 to %d, got %d",
        MAX_PARTS,
        parts);
    String test = testOut;
    require(
        !out.isBlank() && (test == null || !test.isBlank()),
        "--out, --test-out: expected a name, got nothing");
    require(
        test == null || synthetic.testRows() > 0,
        "--test-out: there are no test rows; set test=ROWS");
    require(
        test == null || !new Path(out).equals(new Path(test)),
        "--test-out: expected a name different from --out, got %s",
        out);
    SparkConf conf = spark.settings.conf();
    // A plain path is on the default file system.
    if ("file"
        .equals(
            FileSystem.getDefaultUri(SparkHadoopUtil.get().newConfiguration(conf)).getScheme())) {
      ClusterMode.requireLasting("--out", out, conf);
      if (test != null) {
        ClusterMode.requireLasting("--test-out", test, conf);
      }
    }
    try (SparkSession session = spark.open(null)) {
      JavaSparkContext context = JavaSparkContext.fromSparkContext(session.sparkContext());
      // Both are refused before either is written, and both are written before either appears.
      try (PartFiles training = PartFiles.create(context, out);
          PartFiles testing = test == null ? null : PartFiles.create(context, test)) {
        long rows = synthetic.rows();
        write(context, synthetic, training, out, 0, rows);
        if (test != null && testing != null) {
          write(context, synthetic, testing, test, rows, rows + synthetic.testRows());
          testing.publish(isFile(test));
        }
        training.publish(isFile(out));
      }
    }
    PrintWriter says = out();
    says.println(out + ": " + synthetic.text());
    if (test != null) {
      says.println(test + ": its " + synthetic.testRows() + " test rows");
    }
    return ExitStatus.OK;
  }

  private void write(
      JavaSparkContext context,
      SyntheticSpec synthetic,
      PartFiles files,
      String name,
      long from,
      long to)
      throws IOException {
    ExampleGenerator generator = synthetic.generator();
    RowText rowText = synthetic.rowText();
    // A file of several parts joined has its header once.
    boolean oneHeader = isFile(name);
    String kind = rowText == RowText.RATINGS ? ".csv" : ".libsvm";
    try (TaskProgress progress = TaskProgress.ofFiles(name, TaskProgress.PARTS, err())) {
      files.write(
          context,
          from,
          to,
          parts == null
              ? numParts(context, generator, rowText, to - from)
              : (int) Math.min(parts, to - from),
          kind + (gzip || name.endsWith(".gz") ? ".gz" : ""),
          (first, end, stream) ->
              rowText.write(generator, first, end, !oneHeader || first == from, stream),
          noProgress ? (done, all) -> {} : progress::progressed);
      progress.end(text(": %,d rows, %,d bytes", to - from, files.bytes()));
    }
  }

  private static boolean isFile(String name) {
    return name.matches(FILE_NAMES);
  }

  /** A part for each core, if that is worth it, and none too large to be written again. */
  private static int numParts(
      JavaSparkContext context, ExampleGenerator generator, RowText rowText, long rows)
      throws IOException {
    long tried = Math.min(TRIED_ROWS, rows);
    ByteArrayOutputStream sample = new ByteArrayOutputStream();
    rowText.write(generator, 0, tried, true, sample);
    double perPart = (double) sample.size() / tried * rows / PART_BYTES;
    long most = Math.min(MAX_PARTS, Math.max(1, rows / ROWS_PER_PART));
    return (int) Math.min(most, Math.max(context.defaultParallelism(), Math.ceil(perPart)));
  }
}
