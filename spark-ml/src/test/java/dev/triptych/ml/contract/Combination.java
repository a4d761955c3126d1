package dev.triptych.ml.contract;

import dev.triptych.ml.ModeParams;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.ml.param.ParamMap;

/** One estimator in one mode and layout. */
record Combination(Subject subject, String mode, Layout layout) {

  static List<Combination> all(List<Subject> subjects) {
    List<Combination> all = new ArrayList<>();
    for (Subject subject : subjects) {
      for (String mode : List.of("sync", "async", "gossip")) {
        for (Layout layout : Layout.values()) {
          all.add(new Combination(subject, mode, layout));
        }
      }
    }
    all.removeIf(each -> each.has(Exemption.FULL_PASSES) && each.layout.numReplicas > 0);
    all.removeIf(
        each -> each.has(Exemption.ONLY_REPLICAS) && each.layout == Layout.EXPLICIT_WORKERS);
    return all;
  }

  /** Greedily picks combinations until every possible pair of values occurs in one of them. */
  static List<Combination> pairwise(List<Combination> all) {
    // In their original order, every tie would go to the same mode.
    List<Combination> candidates = new ArrayList<>(all);
    Collections.shuffle(candidates, new Random(1));
    Set<List<Object>> missing = new HashSet<>(all.stream().flatMap(Combination::pairs).toList());
    Set<Combination> picked = new HashSet<>();
    while (!missing.isEmpty()) {
      Combination best =
          Collections.max(
              candidates,
              Comparator.comparingLong(each -> each.pairs().filter(missing::contains).count()));
      best.pairs().forEach(missing::remove);
      picked.add(best);
    }
    return all.stream().filter(picked::contains).toList();
  }

  private Stream<List<Object>> pairs() {
    return Stream.of(List.of(subject, mode), List.of(subject, layout), List.of(mode, layout));
  }

  boolean has(Exemption exemption) {
    return subject.exemptions().contains(exemption) && exemption.appliesIn(mode);
  }

  ModeParams<?> newEstimator() {
    ModeParams<?> estimator = (ModeParams<?>) subject.prototype().copy(ParamMap.empty());
    estimator.setMode(mode);
    estimator.set(estimator.getParam("seed"), (Object) 1L);
    layout.configure(estimator);
    if (layout != Layout.PLANNED && !has(Exemption.FULL_PASSES)) {
      // This turns off the refinement by L-BFGS, which would hide a trainer's errors.
      estimator.setEpochs(subject.task().epochs);
    }
    return estimator;
  }

  @Override
  public String toString() {
    return subject.prototype().getClass().getSimpleName() + ", " + mode + ", " + layout;
  }
}
