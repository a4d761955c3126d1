package dev.triptych.ml.sweep;

import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.udf;

import dev.triptych.ml.EmbeddingEstimator;
import dev.triptych.ml.classification.EmbeddingClassifier;
import dev.triptych.ml.regression.EmbeddingRegressor;
import dev.triptych.ml.sweep.Problem.Example;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.ml.linalg.SparseVector;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.types.DataTypes;

/** Fits models to one problem, and measures their mean loss on its test rows. */
final class Trial {
  private final Subject subject;
  private final Problem.Data data;
  private final List<Example> test;
  private final Dataset<Row> table;

  Trial(Problem problem) {
    this(problem.subject(), problem.generate());
  }

  Trial(Subject subject, Problem.Data data) {
    this.subject = subject;
    this.data = data;
    this.table = subject.table(data.training());
    this.test = subject == Subject.ALS ? ofKnownIds(data) : data.test();
  }

  private static List<Example> ofKnownIds(Problem.Data data) {
    Set<Integer> known =
        data.training().stream().flatMapToInt(Trial::ids).boxed().collect(Collectors.toSet());
    return data.test().stream().filter(row -> ids(row).allMatch(known::contains)).toList();
  }

  private static IntStream ids(Example row) {
    return IntStream.of(row.features().toSparse().indices());
  }

  /** Returns the loss of a default fit in a mode, or by {@link Subject#MLLIB}. */
  double loss(String mode) {
    return loss(Subject.scores(subject.estimator(mode, numFeatures()).fit(table)));
  }

  /** The same for the estimator on IDs, to which a categorical problem gives its three levels. */
  double lossOnIds(String mode) {
    EmbeddingEstimator<?, ?> estimator =
        subject.hasClasses() ? new EmbeddingClassifier() : new EmbeddingRegressor();
    boolean hasLevels = test.get(0).features() instanceof SparseVector;
    estimator.setIdCols("ids");
    estimator.setFeaturesCol(hasLevels ? "" : "features");
    estimator.setMode(mode);
    estimator.setSeed(1);
    estimator.setMinCount(1); // The simple model also has a weight for every level.
    UDF1<Vector, int[]> levels = features -> hasLevels ? features.toSparse().indices() : new int[0];
    Column ids =
        udf(levels, DataTypes.createArrayType(DataTypes.IntegerType)).apply(col("features"));
    Iterator<Row> scored =
        estimator
            .fit(table.withColumn("ids", ids))
            .transform(subject.table(test).withColumn("ids", ids))
            .select(subject.hasClasses() ? "rawPrediction" : "prediction")
            .collectAsList()
            .iterator();
    return loss(
        unused ->
            subject.hasClasses()
                ? scored.next().<Vector>getAs(0).apply(1)
                : scored.next().getDouble(0));
  }

  String plan() {
    return ((dev.triptych.ml.Trainable<?>) subject.estimator("sync", numFeatures())).explain(table);
  }

  private int numFeatures() {
    return test.get(0).features().size();
  }

  /** Returns the lower loss of a constant and a linear model, both of the clean rows. */
  double simpleLoss() {
    double mean = data.clean().stream().mapToDouble(Example::label).average().orElseThrow();
    double constant = subject.hasClasses() ? Math.log(mean / (1 - mean)) : mean;
    return Math.min(loss(features -> constant), loss(new Ridge(subject, data.clean()).fit()));
  }

  double loss(ToDoubleFunction<Vector> scores) {
    double loss =
        test.stream()
            .mapToDouble(row -> subject.loss(scores.applyAsDouble(row.features()), row.label()))
            .average()
            .orElseThrow();
    return Double.isNaN(loss) ? Double.POSITIVE_INFINITY : loss;
  }

  /**
   * Prints the losses of the seeds FROM to TO in steps of STEP, for the further arguments: modes,
   * or "mllib".
   */
  public static void main(String[] args) {
    for (long seed = Long.parseLong(args[0]);
        seed <= Long.parseLong(args[1]);
        seed += Long.parseLong(args[2])) {
      Problem problem = Problem.draw(seed);
      Trial trial = new Trial(problem);
      System.out.printf(Locale.ROOT, "%s simple=%.5g", problem, trial.simpleLoss());
      for (String mode : List.of(args).subList(3, args.length)) {
        System.out.printf(Locale.ROOT, " %s=%.5g", mode, trial.loss(mode));
      }
      System.out.println();
    }
    System.exit(0);
  }
}
