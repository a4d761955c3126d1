package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Suggestion;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.ExampleGenerator;
import dev.triptych.core.data.LabelRule;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.datasets.Catalogue;
import dev.triptych.datasets.Catalogue.Dataset;
import dev.triptych.datasets.Catalogue.Optimum;
import dev.triptych.datasets.Fetch;
import dev.triptych.datasets.SyntheticSpec;
import dev.triptych.spark.data.DataSource;
import dev.triptych.spark.data.InputLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.ParsedInput;
import dev.triptych.spark.data.RatingSource;
import java.io.IOException;
import java.util.Arrays;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.jspecify.annotations.Nullable;

/**
 * What {@code --data} stands for: generated examples, a set of the catalogue, or else files.
 *
 * @param data as the user wrote it
 * @param generated what is generated, or null
 * @param catalogued which set it is, or null
 * @param progress fetches catalog files
 */
record NamedData(
    String data,
    @Nullable SyntheticSpec generated,
    @Nullable Dataset catalogued,
    Progress progress) {

  /**
   * Finds out what the name means.
   *
   * @throws InvalidInputException if nothing is called so
   */
  static NamedData of(String data, Configuration hadoop, Progress progress) {
    if (data.startsWith(SyntheticSpec.PREFIX)) {
      return new NamedData(data, SyntheticSpec.parse(data), null, progress);
    }
    // A user's own data of that name, on the default file system, comes first.
    if (!data.matches("[A-Za-z0-9_-]+") || isThere(data, hadoop)) {
      return new NamedData(data, null, null, progress);
    }
    Catalogue catalogue = Catalogue.load();
    Dataset catalogued = catalogue.find(data).orElse(null);
    require(
        catalogued != null,
        "--data: no file or dataset is named \"%s\"%s",
        data,
        Suggestion.of(data, catalogue.datasets().stream().map(Dataset::name).toList()));
    return new NamedData(data, null, catalogued, progress);
  }

  /** Whether a user's own data is there. An empty folder, such as a new --out, hides no set. */
  static boolean isThere(String name, Configuration hadoop) {
    Path path = new Path(name);
    try {
      FileSystem files = path.getFileSystem(hadoop);
      return files.exists(path)
          && (files.getFileStatus(path).isFile() || files.listStatusIterator(path).hasNext());
    } catch (IOException e) {
      return true; // Reading it reports the failure.
    }
  }

  /**
   * Whether there are ratings.
   *
   * @param inFiles the answer for files, which are not known yet
   */
  private boolean hasRatings(boolean inFiles) {
    if (generated != null) {
      return generated.isRatings();
    }
    return catalogued == null ? inFiles : catalogued.task() == Dataset.Task.RECOMMENDATION;
  }

  /** The scaling when the user asks for none. */
  String defaultScale() {
    return catalogued == null || catalogued.scale() == null ? "none" : catalogued.scale();
  }

  /**
   * Reads or generates the examples; fetches a catalogue set that is not there yet.
   *
   * @param test as {@code --test} has it
   * @param validation the same of {@code --validation}
   * @throws InvalidInputException if they cannot be had
   */
  ParsedInput load(InputLoader loader, @Nullable String test, @Nullable String validation) {
    require(!hasRatings(false), "--data %s: ratings are trained with --problem mf", data);
    if (generated != null) {
      require(
          test == null,
          "--test: generated data includes its own test set; set test=ROWS in the spec");
      require(
          validation == null,
          "--validation: expected a share such as 0.1 for generated data, got %s",
          validation);
      ExampleGenerator rows = generator(generated, loader.options().labels().kind());
      return loader.generate(rows, generated.rows(), generated.testRows());
    }
    DataSource validationSource = validation == null ? null : testSource(validation, loader);
    if (catalogued == null) {
      DataSource testSource = test == null ? null : testSource(test, loader);
      return loader.read(DataSource.of(data), testSource, validationSource);
    }
    Fetch.Fetched train = progress.fetch(catalogued, "train");
    DataSource testSource =
        test != null
            ? testSource(test, loader)
            : loader.holdout() == null ? ownTestSource(catalogued, loader) : null;
    LoadOptions options = loader.options();
    LoadOptions ofSet =
        options.withLabels(new LabelRule(options.labels().kind(), train.labelMap()));
    return loader
        .with(
            options.numFeatures() == null ? ofSet.withNumFeatures(catalogued.features()) : ofSet,
            loader.notes())
        .read(source(train, loader), testSource, validationSource);
  }

  /** Generated labels bypass the readers' checks, so they are matched to the problem here. */
  private ExampleGenerator generator(SyntheticSpec spec, LabelKind wanted) {
    require(
        wanted == LabelKind.REAL || (spec.isBinary() && wanted != LabelKind.COUNT),
        "--data %s: expected %s, but its labels are %s",
        data,
        wanted == LabelKind.COUNT ? "counts" : "classes",
        spec.isBinary()
            ? "-1 and +1; choose --problem logistic"
            : "real numbers; choose --problem linear");
    return wanted == LabelKind.CLASS ? new NumberedClasses(spec.generator()) : spec.generator();
  }

  /** Turns the labels −1 and +1 into the classes 0 and 1. */
  private record NumberedClasses(ExampleGenerator signed) implements ExampleGenerator {
    @Override
    public int numFeatures() {
      return signed.numFeatures();
    }

    @Override
    public ExampleBlock rows(long from, long to) {
      ExampleBlock rows = signed.rows(from, to);
      double[] classes = new double[rows.numRows()];
      Arrays.setAll(classes, row -> Math.max(0, rows.label(row)));
      return rows.withLabels(classes);
    }
  }

  /**
   * Opens ratings.
   *
   * @throws InvalidInputException if they cannot be had, or the data has no ratings
   */
  RatingSource openRatings(
      InputLoader loader, @Nullable String test, @Nullable Boolean isImplicit) {
    require(
        hasRatings(true),
        "--problem mf: --data %s has no ratings; expected ml_latest_small, synthetic:ratings or a"
            + " CSV",
        data);
    if (generated != null) {
      require(
          loader.holdout() == null && test == null,
          (test == null ? "--holdout" : "--test")
              + ": not for generated data; test=ROWS in the spec sets its test set");
      return loader.openRatings(generated.generator(), generated.rows(), generated.testRows());
    }
    return loader.openRatings(
        catalogued == null
            ? DataSource.of(data)
            : source(progress.fetch(catalogued, "all"), loader),
        test == null ? null : testSource(test, loader),
        isImplicit);
  }

  /** F* of a problem on this data, where it is known. */
  @Nullable Double optimum(String problem, double lambda, boolean intercept) {
    if (catalogued != null) {
      return catalogued
          .optimum(
              problem, lambda, intercept ? Optimum.Intercept.UNPENALISED : Optimum.Intercept.NONE)
          .map(Optimum::objective)
          .orElse(null);
    }
    return generated != null && problem.equals("linear") && !intercept
        ? generated.leastSquaresOptimum(lambda)
        : null;
  }

  /** A test set that nobody asked for may be missing; whoever names one hears why it is. */
  private @Nullable DataSource ownTestSource(Dataset dataset, InputLoader loader) {
    try {
      return dataset.file("test").isPresent()
          ? source(progress.fetch(dataset, "test"), loader)
          : null;
    } catch (InvalidInputException e) {
      loader.notes().warn("training without a test set: " + e.getMessage());
      return null;
    }
  }

  /** The test set's files: a path, or a split of a catalogue set such as {@code a9a:test}. */
  private DataSource testSource(String test, InputLoader loader) {
    int colon = Math.max(0, test.lastIndexOf(':'));
    return Catalogue.load()
        .find(test.substring(0, colon))
        .map(dataset -> source(progress.fetch(dataset, test.substring(colon + 1)), loader))
        .orElseGet(() -> DataSource.of(test));
  }

  private static DataSource source(Fetch.Fetched file, InputLoader loader) {
    return DataSource.of(SharedCopies.of(file.path(), loader.spark().sparkContext()));
  }
}
