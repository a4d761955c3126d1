package dev.triptych.experiment;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Runs with one seed, which form pairs in the verdict.
 *
 * @param repetition added to the experiment's seed
 * @param deep the variants that go on to the finest level instead of ending at the headline's
 */
record Round(List<Variant> variants, int repetition, List<Variant> deep) {

  /**
   * Rotates the modes by the repetition, so that none always runs first. A run with a straggler is
   * next to its control, alternately after and before it.
   */
  static Round rotated(List<Variant> variants, int repetition, List<Variant> deep) {
    List<String> labels =
        new ArrayList<>(variants.stream().map(Variant::label).distinct().toList());
    Collections.rotate(labels, -repetition);
    return new Round(
        variants.stream()
            .sorted(
                Comparator.comparingInt((Variant each) -> labels.indexOf(each.label()))
                    .thenComparing(each -> each.slowed() == (repetition % 2 == 0)))
            .toList(),
        repetition,
        deep);
  }

  /** Returns text such as {@code round 1: sync, async, gossip}. */
  String inWords() {
    return "round %d%s: %s"
        .formatted(
            repetition + 1,
            variants.stream().anyMatch(Variant::slowed) ? ", including a simulated straggler" : "",
            String.join(", ", variants.stream().map(Variant::label).distinct().toList()));
  }

  boolean isDeep(Variant variant) {
    return deep.contains(variant);
  }
}
