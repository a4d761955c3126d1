package dev.triptych.core.model;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.kernel.NormalEquations;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A mini-batch gradient of implicit feedback on several cores, which share the two passes over all
 * items. Calls for different parts or items may be concurrent. Internal; public for replicas.
 */
public final class ImplicitGradient {
  private final ItemFactors model;
  // Σ p pᵀ over each part's users.
  private final NormalEquations[] users;
  private @Nullable RatingSolverSetup items;
  private double[] factors = {};

  private ImplicitGradient(ItemFactors model, int numParts) {
    this.model = model;
    this.users = new NormalEquations[numParts];
  }

  /** Returns null for any other model. */
  public static @Nullable ImplicitGradient of(Model model, int numParts) {
    return model instanceof ItemFactors factors && factors.loss().isImplicit()
        ? new ImplicitGradient(factors, numParts)
        : null;
  }

  /** Begins a mini-batch. The caller must run the {@link RatingSolverSetup#stages} it returns. */
  public List<List<Runnable>> begin(double[] weights) {
    Arrays.setAll(users, part -> new NormalEquations(model.rank()));
    factors = model.projected(weights);
    items = new RatingSolverSetup(model.loss(), model.rank(), factors);
    return items.stages();
  }

  /** Like {@link Model#addGradient}, but only for the items that the rows store. */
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

  /** Returns the rest of the gradient, once all parts have been added. */
  public AllPairs allPairs(double scale) {
    AllPairs term = model.allPairs(scale, users);
    return model.loss().isNonnegative()
        ? (weights, from, to, gradient) -> term.add(factors, from, to, gradient)
        : term;
  }

  /** The term of all pairs of a user and an item. An item's depends only on its own weights. */
  public interface AllPairs {
    /** Adds it for the parameters from..to, which are those of whole items. */
    void add(double[] weights, int from, int to, double[] gradient);
  }
}
