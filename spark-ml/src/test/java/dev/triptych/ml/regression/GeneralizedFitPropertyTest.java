package dev.triptych.ml.regression;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.GenerationMode;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.apache.commons.lang3.ArrayUtils;
import org.apache.commons.math3.linear.LUDecomposition;
import org.apache.commons.math3.linear.MatrixUtils;
import org.apache.commons.math3.linear.RealMatrix;
import org.apache.commons.math3.linear.RealVector;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.FamilyAndLink;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.FamilyAndLink$;

/** Every family and link on seeded tables, judged with MLlib's link and variance functions. */
class GeneralizedFitPropertyTest {
  private static final int ROWS = 200;

  enum Kind {
    GAUSSIAN_IDENTITY("gaussian", "identity"),
    GAUSSIAN_LOG("gaussian", "log"),
    GAUSSIAN_INVERSE("gaussian", "inverse"),
    BINOMIAL_LOGIT("binomial", "logit"),
    BINOMIAL_PROBIT("binomial", "probit"),
    BINOMIAL_CLOGLOG("binomial", "cloglog"),
    POISSON_LOG("poisson", "log"),
    POISSON_IDENTITY("poisson", "identity"),
    POISSON_SQRT("poisson", "sqrt"),
    GAMMA_INVERSE("gamma", "inverse"),
    GAMMA_IDENTITY("gamma", "identity"),
    GAMMA_LOG("gamma", "log"),
    COMPOUND_LOG("1.5", "0"),
    COMPOUND_CANONICAL("1.5", "-0.5"),
    COMPOUND_ROOT("1.2", "0.25"),
    INVERSE_GAUSSIAN_LOG("3", "0"),
    INVERSE_GAUSSIAN_CANONICAL("3", "-2");

    private final String family;
    private final String link;

    Kind(String family, String link) {
      this.family = family;
      this.link = link;
    }

    FamilyAndLink distribution() {
      GeneralizedLinearRegression params = new GeneralizedLinearRegression();
      return FamilyAndLink$.MODULE$.apply(
          Character.isDigit(family.charAt(0))
              ? params
                  .setFamily("tweedie")
                  .setVariancePower(Double.parseDouble(family))
                  .setLinkPower(Double.parseDouble(link))
              : params.setFamily(family).setLink(link));
    }

    boolean isBinomial() {
      return family.equals("binomial");
    }

    /** A larger spread gives skewed features, and labels over many orders of magnitude. */
    LocalTable table(Random random, double spread) {
      LocalTable table = new LocalTable(new double[ROWS][], new double[ROWS]);
      boolean hasZeros = family.equals("poisson") || family.startsWith("1.");
      for (int row = 0; row < ROWS; row++) {
        double z = random.nextDouble(-1, 1);
        double[] x = {Math.exp(spread * z), random.nextDouble(), random.nextInt(2)};
        double mean = Math.exp(spread * (z + x[1] - x[2] + random.nextGaussian()));
        table.features[row] = x;
        table.weights[row] = random.nextDouble(0.5, 2);
        table.labels[row] =
            isBinomial()
                ? random.doubles(2).filter(u -> u < mean / (1 + mean)).count() / 2.0
                : hasZeros && random.nextDouble() < 0.3 ? 0 : mean;
      }
      return table;
    }

    Estimate fit(LocalTable table, boolean hasIntercept, double penalty, boolean reusesMatrix) {
      if (this == GAUSSIAN_IDENTITY) {
        return table.leastSquares(hasIntercept, 0);
      }
      RegressionRows rows = table.rows();
      Deviance deviance = Deviance.of(distribution(), "label", rows.labels());
      return ReweightedLeastSquares.fit(
          rows,
          deviance,
          hasIntercept,
          penalty,
          LocalTable.DEFAULT_STOP,
          reusesMatrix ? LocalTable.BFGS : LocalTable.NEWTON);
    }

    double[] means(LocalTable table, Estimate estimate) {
      return Arrays.stream(table.predictors(estimate)).map(distribution()::fitted).toArray();
    }
  }

  @Property(generation = GenerationMode.EXHAUSTIVE)
  void theScoreVanishesAndTheVariancesInvertTheInformation(
      @ForAll Kind kind,
      @ForAll boolean hasIntercept,
      @ForAll boolean isPenalized,
      @ForAll boolean hasOffsets,
      @ForAll boolean reusesMatrix) {
    Random random = new Random(kind.name().hashCode());
    LocalTable table = kind.table(random, 0.3);
    Arrays.setAll(table.offsets, row -> hasOffsets ? random.nextDouble(-0.1, 0.2) : 0);
    double penalty = isPenalized && kind != Kind.GAUSSIAN_IDENTITY ? 0.05 : 0;

    Estimate estimate = kind.fit(table, hasIntercept, penalty, reusesMatrix);

    assertThat(estimate.warning()).isNull();
    FamilyAndLink distribution = kind.distribution();
    double[] means = kind.means(table, estimate);
    int size = hasIntercept ? 4 : 3;
    RealMatrix information = MatrixUtils.createRealMatrix(size, size);
    RealVector score = MatrixUtils.createRealVector(new double[size]);
    for (int row = 0; row < ROWS; row++) {
      RealVector x =
          MatrixUtils.createRealVector(Arrays.copyOf(ArrayUtils.add(table.features[row], 1), size));
      double slope = distribution.link().deriv(means[row]);
      double weight =
          table.weights[row] / (slope * slope * distribution.family().variance(means[row]));
      information = information.add(x.outerProduct(x).scalarMultiply(weight));
      score = score.add(x.mapMultiply(weight * slope * (table.labels[row] - means[row])));
      for (int j = 0; j < 3; j++) {
        information.addToEntry(j, j, weight * penalty);
        score.addToEntry(j, -weight * penalty * estimate.weights()[j]);
      }
    }
    RealMatrix inverse = new LUDecomposition(information).getSolver().getInverse();
    assertThat(inverse.operate(score).getLInfNorm()).isLessThan(1e-7);
    assertThat(estimate.variances()).hasSize(size);
    for (int j = 0; j < size; j++) {
      assertThat(estimate.variances()[j]).isCloseTo(inverse.getEntry(j, j), withinPercentage(1e-3));
    }
  }

  @Property(generation = GenerationMode.EXHAUSTIVE)
  void unitsAndOriginsDoNotChangePredictions(
      @ForAll Kind kind,
      @ForAll @IntRange(min = 1, max = 8) int seed,
      @ForAll boolean reusesMatrix) {
    Random random = new Random(seed);
    LocalTable table = kind.table(random, 0.3);
    boolean hasIntercept = seed > 2;
    double[] expected = kind.means(table, kind.fit(table, hasIntercept, 0, false));
    for (int j = 0; j < 3; j++) {
      double unit = Math.pow(10, random.nextDouble(-9, 9)) * (random.nextBoolean() ? 1 : -1);
      double origin = hasIntercept ? Math.pow(10, random.nextDouble(-1, 8)) : 0;
      for (double[] x : table.features) {
        x[j] = unit * (x[j] + origin);
      }
    }
    double labelUnit = kind.isBinomial() ? 1 : Math.pow(10, random.nextDouble(-9, 9));
    double weightUnit = Math.pow(10, random.nextDouble(-9, 9));
    Arrays.setAll(table.weights, row -> weightUnit * table.weights[row]);
    // Without an intercept, the logarithm cannot absorb the label's unit.
    double factor = hasIntercept || !kind.name().endsWith("_LOG") ? labelUnit : 1;
    Arrays.setAll(table.labels, row -> factor * table.labels[row]);

    Estimate estimate = kind.fit(table, hasIntercept, 0, reusesMatrix);

    assertThat(estimate.warning()).isNull();
    assertThat(Arrays.stream(kind.means(table, estimate)).map(mean -> mean / factor).toArray())
        .containsExactly(expected, within(1e-6));
  }

  @Property(generation = GenerationMode.EXHAUSTIVE)
  void noFitIsWorseThanAConstant(
      @ForAll Kind kind,
      @ForAll @IntRange(min = 1, max = 8) int seed,
      @ForAll boolean reusesMatrix) {
    LocalTable table = kind.table(new Random(seed), seed / 2.0);
    double[] constant = new double[ROWS];
    Arrays.fill(constant, table.rows().labels().mean(0));

    Estimate estimate = kind.fit(table, true, 0, reusesMatrix);

    // MLlib's Tweedie deviance is off by a term that does not depend on the means.
    assertThat(deviance(kind, table, kind.means(table, estimate)))
        .isLessThan(deviance(kind, table, constant));
  }

  private static double deviance(Kind kind, LocalTable table, double[] means) {
    FamilyAndLink distribution = kind.distribution();
    return IntStream.range(0, ROWS)
        .mapToDouble(
            row ->
                distribution.family().deviance(table.labels[row], means[row], table.weights[row]))
        .sum();
  }
}
