package dev.triptych.ml.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Default fits on drawn problems, against the best of a constant, a cross-validated linear model
 * and MLlib. {@link Trial#main} prints the losses of any seeds.
 */
@Tag("slow")
class SweepIT {
  private static final List<String> MODES = List.of("sync", "async", "gossip");

  @ParameterizedTest
  @CsvSource({"10, sync", "14, gossip", "20, sync", "21, gossip", "40, async", "41, sync"})
  void aDrawnProblemIsFittedAsWellAsByASimpleModel(long seed, String mode) {
    Problem problem = Problem.draw(seed);
    Trial trial = new Trial(problem);

    assertThat(trial.loss(mode)).as("%s", problem).isLessThan(1.25 * trial.simpleLoss());
  }

  @Test
  @Tag("extended")
  void nearlyAllFitsAreCloseToTheReference() {
    List<Double> ratios = new ArrayList<>();
    for (long seed = 1000; seed < 1300; seed++) {
      Trial trial = new Trial(Problem.draw(seed));
      double reference = Math.min(trial.simpleLoss(), trial.loss(Subject.MLLIB));
      MODES.forEach(mode -> ratios.add(trial.loss(mode) / reference));
    }

    assertThat(share(ratios, 1.05)).isGreaterThan(0.93);
    assertThat(share(ratios, 1.25)).isGreaterThan(0.99);
  }

  @Test
  @Tag("extended")
  void aFitOnIdsIsAsGoodAsASimpleModelOrTheMachineOnVectors() {
    for (int seed = 2000; seed < 2060; seed++) {
      Subject subject = seed % 2 == 0 ? Subject.FM_CLASSIFIER : Subject.FM_REGRESSOR;
      Problem problem = Problem.draw(seed, subject, Integer.MAX_VALUE);
      Trial trial = new Trial(problem);
      String mode = MODES.get(seed % 3);

      double loss = trial.lossOnIds(mode);

      if (loss > 1.05 * trial.simpleLoss()) {
        assertThat(loss).as("%s in mode %s", problem, mode).isLessThan(1.05 * trial.loss(mode));
      }
    }
  }

  @Test
  @Tag("extended")
  void everyConvexFitReachesItsMinimum() {
    for (long seed = 1000; seed < 1300; seed++) {
      ConvexTrial trial = ConvexTrial.draw(seed);
      for (String mode : MODES) {
        assertThat(trial.gap(mode)).as("seed %d in mode %s", seed, mode).isLessThan(0.01);
      }
    }
  }

  private static double share(List<Double> ratios, double limit) {
    return (double) ratios.stream().filter(ratio -> ratio <= limit).count() / ratios.size();
  }
}
