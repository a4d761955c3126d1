package dev.triptych.spark.data;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleGenerator;
import dev.triptych.core.data.LabelRule;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.spark.files.UrlPasswords;
import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.DataFiles;
import dev.triptych.spark.read.Holdout;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadFailure;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.read.RowLimit;
import dev.triptych.spark.read.SessionSettings;
import dev.triptych.spark.table.ClassLabels;
import dev.triptych.spark.table.ColumnOptions;
import dev.triptych.spark.table.InputSchema;
import dev.triptych.spark.table.RatingsEncoder;
import dev.triptych.spark.table.TableEncoder;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads files or a table of any supported format: reads, encodes, and distributes to the workers.
 * All methods throw {@link InvalidInputException} for input that cannot be used.
 *
 * @param holdout splits a test set off the training input, or null
 * @param notes receives what was understood
 */
public record InputLoader(
    SparkSession spark,
    LoadOptions options,
    ReadOptions reading,
    ColumnOptions columns,
    @Nullable Holdout holdout,
    InputNotes notes,
    LoadPlan plan) {
  private static final Logger LOG = LoggerFactory.getLogger(InputLoader.class);

  /** Loads with everything detected, and logs what was understood. */
  static LoadedInput withDefaults(
      SparkSession spark, LoadOptions options, Function<InputLoader, LoadedInput> load) {
    InputNotes notes = new InputNotes();
    LoadedInput loaded =
        SessionSettings.during(
            spark,
            () ->
                load.apply(
                    new InputLoader(
                        spark,
                        options,
                        ReadOptions.DETECT,
                        // Its callers get no schema, with which they could encode other rows.
                        ColumnOptions.ofNumbers(options.labelColumn()).withLabelsAsIndices(true),
                        null,
                        notes,
                        LoadPlan.COMPLETE)));
    notes.lines().forEach(LOG::info);
    notes.warnings().forEach(warning -> LOG.warn(UrlPasswords.hidden(warning)));
    return loaded;
  }

  public InputLoader withOptions(LoadOptions newOptions) {
    return new InputLoader(spark, newOptions, reading, columns, holdout, notes, plan);
  }

  /** Loads a training set, and a test set that is encoded and scaled in the same way. */
  public LoadedInput load(DataSource source, @Nullable DataSource test) {
    return load(source, test, null);
  }

  /** The same with a validation set. */
  public LoadedInput load(
      DataSource source, @Nullable DataSource test, @Nullable DataSource validation) {
    return ReadFailure.unwrapped(
        () -> {
          OpenSource training = OpenSource.of(spark, source, reading);
          // Opened now, so that a missing file is reported before the training set is read.
          OpenSource testing = test == null ? null : OpenSource.of(spark, test, reading);
          OpenSource validating =
              validation == null ? null : OpenSource.of(spark, validation, reading);
          DataFiles libsvm = training.libsvm();
          if (libsvm != null) {
            return withTestSets(fit(libsvm), testing, validating);
          }
          RawTable table =
              plan.limit()
                  .apply(training.table(columns.expectedNames(), null, notes), notes.ofSample());
          Function<RawTable, LoadedInput> load = raw -> withTestSets(fit(raw), testing, validating);
          return holdout == null ? load.apply(table) : Holdout.withSnapshot(table, load);
        });
  }

  private LoadedInput withTestSets(
      Fitted fitted, @Nullable OpenSource testing, @Nullable OpenSource validating) {
    return fitted
        .withTest(testing == null ? fitted.heldOut : testInput(testing, fitted))
        .withValidation(
            validating == null
                ? null
                : fitted.loaded.withTest(testInput(validating, fitted)).test());
  }

  LoadedInput load(Dataset<Row> table) {
    return ReadFailure.unwrapped(
        () -> {
          Fitted fitted = fit(RawTable.of("table", table));
          return fitted.withTest(fitted.heldOut);
        });
  }

  /** Generates training rows, and then test rows. */
  public LoadedInput generate(ExampleGenerator generator, long allRows, long allTestRows) {
    requireNoColumnOptions("generated data");
    require(
        columns.positiveClass() == null && holdout == null,
        "--holdout, --positive-class: not for generated data; test=ROWS in the spec sets its test set");
    JavaSparkContext context = JavaSparkContext.fromSparkContext(spark.sparkContext());
    long numRows = plan.limit().apply(generator, allRows, notes.ofSample());
    long numTestRows = testLimit().apply(generator, allTestRows, this::sampledTestSet);
    return ReadFailure.unwrapped(
        () -> {
          DataLoader.Loaded loaded =
              DataLoader.deal(
                  Input.of(DataLoader.generated(context, generator, 0, numRows)),
                  options,
                  plan,
                  feature -> true);
          return new Fitted(
                  loaded,
                  InputSchema.ofVectors(loaded.data().numFeatures(), usualClasses(loaded), 1),
                  options.labels(),
                  null)
              .withTest(
                  numTestRows == 0
                      ? null
                      : Input.of(
                          DataLoader.generated(
                              context, generator, allRows, allRows + numTestRows)));
        });
  }

  /** Loads a table of users, items and ratings, and holds out a share of them. */
  public LoadedInput loadRatings(DataSource source, double testShare) {
    return openRatings(source, null, false).asRows(options, testShare);
  }

  /** Opens generated rows of a user and an item, and the test rows after them. */
  public RatingSource openRatings(ExampleGenerator generator, long allRows, long allTestRows) {
    JavaSparkContext context = JavaSparkContext.fromSparkContext(spark.sparkContext());
    long numRows = plan.limit().apply(generator, allRows, notes.ofSample());
    long numTestRows = plan.limit().apply(generator, allTestRows, unused -> {});
    return new RatingSource(
        Input.of(DataLoader.generated(context, generator, 0, numRows)),
        numTestRows == 0
            ? null
            : Input.of(DataLoader.generated(context, generator, numRows, numRows + numTestRows)),
        InputSchema.ofRatings(),
        null);
  }

  /** Opens a table of users, items and optional ratings, and any test table. */
  public RatingSource openRatings(
      DataSource source, @Nullable DataSource test, @Nullable Boolean isImplicit) {
    return ReadFailure.unwrapped(
        () -> {
          OpenSource opened = OpenSource.of(spark, source, reading);
          OpenSource testing = test == null ? null : OpenSource.of(spark, test, reading);
          DataFiles libsvm = opened.libsvm();
          DataFiles testLibsvm = testing == null ? null : testing.libsvm();
          require(
              testing == null || (libsvm == null) == (testLibsvm == null),
              "--test: expected two tables or two LIBSVM files of ratings, got one of each");
          if (libsvm != null) {
            return new RatingSource(
                ratings(libsvm, plan.limit(), notes.ofSample()),
                testLibsvm == null ? null : ratings(testLibsvm, testLimit(), this::sampledTestSet),
                InputSchema.ofRatings(),
                null);
          }
          RatingsEncoder encoder = new RatingsEncoder(reading, columns, notes);
          RawTable raw =
              plan.limit()
                  .apply(opened.table(encoder.expectedNames(), null, notes), notes.ofSample());
          RawTable testRaw =
              testing == null
                  ? null
                  : testLimit()
                      .apply(
                          testing.table(raw.names(), raw.notation(), notes), this::sampledTestSet);
          RatingsEncoder.Encoded encoded = encoder.fit(raw, testRaw, isImplicit);
          Dataset<Row> testRows = encoded.test();
          return new RatingSource(
              TableRows.input(raw.name(), encoded.training(), options.labels()),
              testRows == null ? null : TableRows.input("--test", testRows, options.labels()),
              encoded.schema(),
              encoded.ids());
        });
  }

  private Input ratings(DataFiles libsvm, RowLimit limit, Consumer<String> sampled) {
    return LibsvmInput.of(
        libsvm.name(),
        limit.apply(libsvm.lines(), sampled),
        options.labels(),
        null,
        false,
        Objects.requireNonNullElse(reading.indexBase(), 1));
  }

  /** Reads the IDs in a table's column of this name, or in a plain list. */
  public static Dataset<Row> users(
      SparkSession spark, DataSource source, ReadOptions reading, String name, InputNotes notes) {
    OpenSource opened = OpenSource.of(spark, source, reading);
    DataFiles files = opened.files();
    OpenSource table =
        files == null ? opened : OpenSource.of(spark, source, files.optionsForList(name));
    return new RatingsEncoder(reading, ColumnOptions.ofLabel(null), notes)
        .users(table.table(List.of(name, "_c0"), null, notes), name);
  }

  /** Opens rows to predict. LIBSVM files become the columns {@code label} and {@code features}. */
  public static RawTable openForPrediction(
      SparkSession spark,
      DataSource source,
      ReadOptions reading,
      InputSchema schema,
      InputNotes notes) {
    OpenSource opened = OpenSource.of(spark, source, reading, schema.notation());
    DataFiles libsvm = opened.libsvm();
    return libsvm == null
        ? opened.table(schema.columns(), schema.notation(), notes)
        : LibsvmInput.table(
            spark,
            libsvm,
            schema.numFeatures(),
            Objects.requireNonNullElse(reading.indexBase(), schema.indexBase()));
  }

  /** A loaded training set, with the rule for the labels of a LIBSVM test set. */
  private record Fitted(
      DataLoader.Loaded loaded, InputSchema schema, LabelRule rule, @Nullable Input heldOut) {
    LoadedInput withTest(@Nullable Input test) {
      return new LoadedInput(
          new SummarizedData(
              test == null ? loaded.data() : loaded.withTest(test),
              loaded.summarized().summary(),
              0),
          schema,
          loaded.scaling(),
          null,
          null,
          loaded.sample());
    }
  }

  private Fitted fit(RawTable raw) {
    TableEncoder.Encoded encoded = encoder().fit(raw, holdout);
    InputSchema schema = encoded.schema();
    LabelRule rule = options.labels();
    Dataset<Row> test = encoded.test();
    return new Fitted(
        DataLoader.deal(
            TableRows.input(raw.name(), encoded.training(), rule),
            options,
            plan,
            schema.featuresWithUnits()::get),
        schema,
        schema.classes().isEmpty() ? rule : new ClassLabels(schema.classes()).rule(rule.kind()),
        test == null ? null : TableRows.input(raw.name(), test, rule));
  }

  /**
   * Assumes indices from 1, and the usual labels or the classes of the first rows. Surveys the
   * files only if that fails.
   */
  private Fitted fit(DataFiles libsvm) {
    requireNoColumnOptions("LIBSVM data");
    String name = libsvm.name();
    Dataset<Row> lines = plan.limit().apply(libsvm.lines(), notes.ofSample());
    LabelRule rule = options.labels();
    int indexBase = Objects.requireNonNullElse(reading.indexBase(), 1);
    InvalidInputException failure = null;
    boolean findsClasses =
        rule.kind() == LabelKind.CLASS && rule.map().isEmpty() && !columns.labelsAreIndices();
    if (columns.positiveClass() == null) {
      try {
        if (findsClasses) {
          ClassLabels first = classes(name, libsvm.firstLabels());
          return fit(name, lines, first.exactRule(LabelKind.CLASS), first, indexBase);
        }
        return fit(name, lines, rule, null, indexBase);
      } catch (InvalidInputException e) {
        failure = e;
      }
    }
    LibsvmInput.Survey survey = LibsvmInput.survey(name, lines);
    indexBase = reading.indexBase() == null && survey.hasIndexZero() ? 0 : indexBase;
    boolean mapsLabels =
        failure == null
            || (rule.map().isEmpty()
                && (rule.kind() == LabelKind.CLASS
                    || (rule.kind() == LabelKind.BINARY && survey.labels().size() == 2)));
    ClassLabels classes = mapsLabels ? classes(name, survey.labels()) : null;
    LabelRule found = classes == null ? rule : classes.rule(rule.kind());
    if (failure != null && !findsClasses && found.equals(rule) && indexBase == 1) {
      throw failure;
    }
    return fit(name, lines, found, classes, indexBase);
  }

  private ClassLabels classes(String name, List<String> labels) {
    LabelKind kind = options.labels().kind();
    return ClassLabels.of(
        name, labels, kind, columns.positiveClass(), labels.size(), columns.labelsAreIndices());
  }

  private Fitted fit(
      String name,
      Dataset<Row> lines,
      LabelRule rule,
      @Nullable ClassLabels classes,
      int indexBase) {
    Input all = LibsvmInput.of(name, lines, rule, options.numFeatures(), false, indexBase);
    Holdout.Parts<Input> parts = holdout == null ? null : all.split(holdout);
    DataLoader.Loaded loaded =
        DataLoader.deal(parts == null ? all : parts.training(), options, plan, feature -> true);
    List<String> names = classes == null ? usualClasses(loaded) : classes.names();
    notes.add("Format", "LIBSVM, indices from " + indexBase);
    notes.add(
        "Label",
        "first field"
            + (names.isEmpty() ? "" : "; " + new ClassLabels(names).description(rule.kind())));
    return new Fitted(
        loaded,
        InputSchema.ofVectors(loaded.data().numFeatures(), names, indexBase),
        classes == null ? rule : classes.rule(rule.kind()),
        parts == null ? null : parts.test());
  }

  /** Returns the label values by class, where {@link LoadOptions#labels} was applied. */
  private List<String> usualClasses(DataLoader.Loaded loaded) {
    LabelRule rule = options.labels();
    if (rule.kind() == LabelKind.REAL || rule.kind() == LabelKind.COUNT) {
      return List.of();
    }
    if (!rule.map().isEmpty()) {
      Map<Double, String> byClass = new TreeMap<>();
      new TreeMap<>(rule.map())
          .forEach(
              (value, mapped) ->
                  byClass.put(
                      mapped, BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()));
      return List.copyOf(byClass.values());
    }
    if (rule.kind() == LabelKind.BINARY) {
      boolean hasZeros =
          loaded.index().ordered().stream().anyMatch(block -> block.negativeLabel == 0);
      return List.of(hasZeros ? "0" : "-1", "1");
    }
    int largest =
        (int)
            Objects.requireNonNull(
                    loaded.summarized().profiled(DataSummary.Statistics.LABELS).summary().profile())
                .labels()
                .max(0);
    return ClassLabels.numbered(Math.max(2, largest + 1)).names();
  }

  private Input testInput(OpenSource test, Fitted training) {
    InputSchema schema = training.schema();
    DataFiles libsvm = test.libsvm();
    if (libsvm == null) {
      RawTable raw =
          testLimit()
              .apply(test.table(schema.columns(), schema.notation(), notes), this::sampledTestSet);
      return TableRows.input(
          raw.name(),
          encoder().encodeTest(raw, schema),
          schema.classes().isEmpty() ? options.labels() : LabelRule.of(options.labels().kind()));
    }
    require(
        schema.hasOnlyNumbers()
            && schema.classes().stream().allMatch(Cells::isNumber)
            && !new ClassLabels(schema.classes()).keepsSpelling(),
        "%s: expected a table with the columns of the training data, got LIBSVM",
        libsvm.name());
    return LibsvmInput.of(
        libsvm.name(),
        testLimit().apply(libsvm.lines(), this::sampledTestSet),
        training.rule(),
        training.loaded().data().numFeatures(),
        true,
        schema.indexBase());
  }

  private RowLimit testLimit() {
    return plan.limit().times(0.25);
  }

  private void sampledTestSet(String description) {
    notes.add("Test sample", description);
  }

  private TableEncoder encoder() {
    // An explicit label map takes the labels as numbers.
    return new TableEncoder(
        reading,
        columns,
        options.labels().map().isEmpty() ? options.labels().kind() : LabelKind.REAL,
        notes);
  }

  private void requireNoColumnOptions(String what) {
    require(
        columns.otherColumns().isEmpty(),
        "%s has no named columns; remove the options that name %s",
        what,
        InputNotes.list(columns.otherColumns()));
  }
}
