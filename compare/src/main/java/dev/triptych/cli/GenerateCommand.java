package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleGenerator;
import dev.triptych.datasets.RowText;
import dev.triptych.datasets.SyntheticSpec;
import dev.triptych.ml.training.ProgressDisplay;
import dev.triptych.spark.data.EvenRanges;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.commons.lang3.StringUtils;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkConf;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.deploy.SparkHadoopUtil;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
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
    // Both are refused before either is written, and both are written before either appears.
    try (StagedOutput training = staged("--out", out);
        StagedOutput testing = test == null ? null : staged("--test-out", test);
        SparkSession session = spark.open(null)) {
      JavaSparkContext context = JavaSparkContext.fromSparkContext(session.sparkContext());
      long rows = synthetic.rows();
      write(context, synthetic, training, out, 0, rows);
      if (test != null && testing != null) {
        write(context, synthetic, testing, test, rows, rows + synthetic.testRows());
        publish(testing, test, synthetic);
      }
      publish(training, out, synthetic);
    }
    PrintWriter says = out();
    says.println(out + ": " + synthetic.text());
    if (test != null) {
      says.println(test + ": its " + synthetic.testRows() + " test rows");
    }
    return ExitStatus.OK;
  }

  /** A plain path is on the default file system. */
  private StagedOutput staged(String option, String name) throws IOException {
    SparkConf conf = spark.settings.conf();
    URI home = FileSystem.getDefaultUri(SparkHadoopUtil.get().newConfiguration(conf));
    String url = name;
    if ("file".equals(home.getScheme())) {
      Location.requireLasting(option, name, conf);
    } else if (new Path(name).toUri().getScheme() == null) {
      url =
          Location.of(option, home.resolve("/").toString(), conf)
              .files()
              .makeQualified(new Path(name))
              .toString();
    }
    return new StagedOutput(option, Location.of(option, url, conf));
  }

  private void write(
      JavaSparkContext context,
      SyntheticSpec synthetic,
      StagedOutput output,
      String name,
      long from,
      long to)
      throws IOException {
    ExampleGenerator generator = synthetic.generator();

    int numParts =
        parts == null ? numParts(context, generator, to - from) : (int) Math.min(parts, to - from);
    EvenRanges ranges = new EvenRanges(to - from, numParts);
    boolean hasOneHeader = isFile(name);
    JavaRDD<String> lines =
        context
            .parallelize(IntStream.range(0, numParts).boxed().toList(), numParts)
            .flatMap(
                part -> {
                  long first = from + ranges.start(part);
                  return new RowText(
                      generator, first, first + ranges.size(part), part == 0 || !hasOneHeader);
                });
    try (ProgressDisplay progress = noProgress ? null : ProgressDisplay.open(name)) {
      PartCount count = new PartCount(progress, numParts);
      context.sc().addSparkListener(count);
      try {
        output.saveText(lines, isPacked(name));
      } catch (Exception e) { // Spark's exceptions are checked, but not declared.
        throw InvalidInputException.because(
            name + ": cannot be written", ExceptionUtils.getRootCause(e));
      } finally {
        context.sc().removeSparkListener(count);
      }
      List<Location> written = output.parts();
      require(
          written.size() == numParts,
          "%s: a part that an executor wrote is not there; expected a folder that the driver and all executors share",
          name);
      long bytes = 0;
      for (Location part : written) {
        bytes += part.files().getFileStatus(part.path()).getLen();
      }
      if (progress != null) {
        ConsoleProgress.logEnd(
            err(),
            name,
            progress,
            text("%,d parts, %,d rows, %,d bytes", numParts, to - from, bytes));
      }
    }
  }

  /** Reports the parts that are written. */
  private static final class PartCount extends SparkListener {
    private final @Nullable ProgressDisplay progress;
    private final int numParts;
    private int numWritten;

    PartCount(@Nullable ProgressDisplay progress, int numParts) {
      this.progress = progress;
      this.numParts = numParts;
    }

    @Override
    public void onTaskEnd(SparkListenerTaskEnd end) {
      if (progress != null && end.taskInfo().successful()) {
        numWritten++;
        progress.counted(numWritten, numParts, numWritten + " of " + numParts + " parts");
      }
    }
  }

  private void publish(StagedOutput output, String name, SyntheticSpec synthetic)
      throws IOException {
    if (isFile(name)) {
      output.publishJoined("");
    } else {
      String kind = synthetic.isRatings() ? ".csv" : ".libsvm";
      output.publishParts(kind + (isPacked(name) ? ".gz" : ""));
    }
  }

  private boolean isPacked(String name) {
    return gzip || name.endsWith(".gz");
  }

  private static boolean isFile(String name) {
    return name.matches(FILE_NAMES);
  }

  /** A part for each core, if that is worth it, and none too large to be written again. */
  private static int numParts(JavaSparkContext context, ExampleGenerator generator, long rows) {
    long tried = Math.min(TRIED_ROWS, rows);
    String sample = StringUtils.join(new RowText(generator, 0, tried, true), '\n');
    double perPart = (double) sample.length() / tried * rows / PART_BYTES;
    long most = Math.min(MAX_PARTS, Math.max(1, rows / ROWS_PER_PART));
    return (int) Math.min(most, Math.max(context.defaultParallelism(), Math.ceil(perPart)));
  }
}
