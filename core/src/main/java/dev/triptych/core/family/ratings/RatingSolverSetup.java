package dev.triptych.core.family.ratings;

import dev.triptych.core.kernel.ConjugateGradients;
import dev.triptych.core.kernel.NormalEquations;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Builds a {@link RatingSolver} in steps that several workers can share. The result does not depend
 * on their number. Internal; public for the sync trainer.
 */
public final class RatingSolverSetup {
  private static final int MAX_RANGES = 32;

  private final RatingLoss loss;
  private final int rank;
  private final int width;
  private final float[] floats;
  private final double[] doubles;
  private final double[][] partialGrams;
  private @Nullable RatingSolver solver;

  /** Takes the weights of the other side. */
  public RatingSolverSetup(RatingLoss loss, int rank, float[] others) {
    this(loss, rank, others, new double[others.length]);
  }

  /** Reads the weights without copying them. */
  RatingSolverSetup(RatingLoss loss, int rank, double[] others) {
    this(loss, rank, new float[0], others);
  }

  private RatingSolverSetup(RatingLoss loss, int rank, float[] source, double[] others) {
    this.loss = loss;
    this.rank = rank;
    width = loss.width(rank);
    floats = source;
    doubles = others;
    // A range's Gram matrix must be small beside its rows.
    partialGrams = new double[Math.min(MAX_RANGES, 1 + others.length / width / (8 * width))][];
  }

  /** Returns stages to run in order. The steps of one stage are independent and idempotent. */
  public List<List<Runnable>> stages() {
    return List.of(forEachRange(this::read), List.of(this::decompose), forEachRange(this::rotate));
  }

  /** Returns a solver for one thread, after all stages. */
  public RatingSolver newSolver() {
    return Objects.requireNonNull(solver).fork();
  }

  private List<Runnable> forEachRange(IntConsumer step) {
    return IntStream.range(0, partialGrams.length)
        .<Runnable>mapToObj(range -> () -> step.accept(range))
        .toList();
  }

  private int start(int range) {
    return (int) ((long) doubles.length / width * range / partialGrams.length);
  }

  private void read(int range) {
    int end = Math.min(floats.length, start(range + 1) * width);
    for (int j = start(range) * width; j < end; j++) {
      doubles[j] = floats[j];
    }
    NormalEquations gram = new NormalEquations(width);
    if (loss.isImplicit()) {
      gram.addAll(doubles, start(range), start(range + 1));
    }
    partialGrams[range] = new double[gram.packedLength()];
    gram.writeTo(partialGrams[range]);
  }

  private void decompose() {
    NormalEquations gram = new NormalEquations(width);
    Arrays.stream(partialGrams).forEach(gram::add);
    boolean isConstant = Arrays.stream(doubles).allMatch(weight -> weight == 0);
    solver = new RatingSolver(loss, rank, doubles, gram, isConstant);
    if (loss.isSolvedIteratively(rank) && !isConstant) {
      solver.iterative = ConjugateGradients.unrotated(doubles.length / width, gram);
    }
  }

  private void rotate(int range) {
    ConjugateGradients iterative = Objects.requireNonNull(solver).iterative;
    if (iterative != null) {
      iterative.rotate(doubles, start(range), start(range + 1));
    }
  }
}
