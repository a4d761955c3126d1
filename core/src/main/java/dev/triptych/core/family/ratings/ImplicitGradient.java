package dev.triptych.core.family.ratings;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.kernel.NormalEquations;
import dev.triptych.core.training.ModelReplica.SharedGradient;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A mini-batch gradient of implicit feedback on several cores. */
final class ImplicitGradient implements SharedGradient {
  private final ItemFactors model;
  // Σ p pᵀ over each part's users.
  private final NormalEquations[] users;
  private @Nullable RatingSolverSetup items;
  private double[] factors = {};

  ImplicitGradient(ItemFactors model, int numParts) {
    this.model = model;
    this.users = new NormalEquations[numParts];
  }

  @Override
  public List<List<Runnable>> begin(double[] weights) {
    Arrays.setAll(users, part -> new NormalEquations(model.rank()));
    factors = model.projected(weights);
    items = new RatingSolverSetup(model.loss(), model.rank(), factors);
    return items.stages();
  }

  @Override
  public void addObserved(
      int part,
      ExampleBlock block,
      int[] rows,
      int from,
      int to,
      double[] weights,
      double scale,
      double[] gradient) {
    RatingSolver solver = Objects.requireNonNull(items).newSolver();
    users[part].addAll(
        model.addObserved(solver, block, rows, from, to, weights, scale, gradient), to - from);
  }

  @Override
  public AllPairs allPairs(double scale) {
    AllPairs term = model.allPairs(scale, users);
    return model.loss().isNonnegative()
        ? (weights, from, to, gradient) -> term.add(factors, from, to, gradient)
        : term;
  }
}
