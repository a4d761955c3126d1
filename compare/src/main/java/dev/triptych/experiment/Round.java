package dev.triptych.experiment;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Runs with one seed, which form pairs in the verdict.
 *
 * @param repetition added to the experiment's seed
 * @param isDeep whether a race goes on to the finest level instead of ending at the headline's
 */
record Round(List<Variant> variants, int repetition, boolean isDeep) {
  /** Rotates the modes by the repetition, so that none always runs first. */
  static Round rotated(List<Variant> variants, int repetition, boolean isDeep) {
    List<String> labels =
        new ArrayList<>(variants.stream().map(Variant::label).distinct().toList());
    Collections.rotate(labels, -repetition);
    return new Round(
        variants.stream()
            .sorted(Comparator.comparingInt(each -> labels.indexOf(each.label())))
            .toList(),
        repetition,
        isDeep);
  }
}
