package dev.triptych.core.model;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.data.IndexPermutation;
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Reorders the weights feature by feature, so that equal ranges of positions get equally many of
 * the frequent features. Each group of consecutive features gives one to every stripe. The group is
 * rotated by a hash, since features often come in fields whose size is a multiple of the stripes.
 * The weights behind the last whole group keep their positions.
 *
 * @param width the weights of a feature
 */
public record Interleaving(int numStripes, int numGroups, int width) implements Serializable {

  public Interleaving {
    check(
        numStripes >= 1 && numGroups >= 0 && width >= 1,
        "no interleaving: %s",
        List.of(numStripes, numGroups, width));
  }

  public static Interleaving of(Model model, int numStripes) {
    return new Interleaving(
        numStripes, model.numFeatures() / numStripes, model.parametersPerFeature());
  }

  /**
   * Some weights in the order of their positions.
   *
   * @param positions ascending
   * @param sources the index of each position's parameter among the given ones
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Order(int[] positions, int[] sources) {

    /** Copies values from the order of the parameters into that of the positions. */
    public void gather(double[] byParameter, double[] byPosition) {
      for (int k = 0; k < sources.length; k++) {
        byPosition[k] = byParameter[sources[k]];
      }
    }

    /** The inverse of {@link #gather}. */
    public void scatter(double[] byPosition, double[] byParameter) {
      for (int k = 0; k < sources.length; k++) {
        byParameter[sources[k]] = byPosition[k];
      }
    }
  }

  /** Orders ascending parameters with a counting sort. */
  public Order order(int[] parameters) {
    int[] next = new int[numStripes + 2];
    IntStream.Builder stripesOfFeatures = IntStream.builder();
    for (int k = 0; k < parameters.length; ) {
      int feature = parameters[k] / width;
      int stripe = stripe(feature);
      int end = endOfFeature(parameters, k, feature);
      stripesOfFeatures.add(stripe);
      next[stripe + 1] += end - k;
      k = end;
    }
    for (int stripe = 1; stripe <= numStripes; stripe++) {
      next[stripe] += next[stripe - 1];
    }
    int[] positions = new int[parameters.length];
    int[] sources = new int[parameters.length];
    int k = 0;
    for (int stripe : stripesOfFeatures.build().toArray()) {
      int feature = parameters[k] / width;
      int shift =
          stripe == numStripes ? 0 : (stripe * numGroups + feature / numStripes - feature) * width;
      int at = next[stripe];
      for (int end = endOfFeature(parameters, k, feature); k < end; k++, at++) {
        positions[at] = parameters[k] + shift;
        sources[at] = k;
      }
      next[stripe] = at;
    }
    return new Order(positions, sources);
  }

  /** Most messages have all weights of a feature, so this searches backward from there. */
  private int endOfFeature(int[] parameters, int from, int feature) {
    long limit = (feature + 1L) * width;
    int end = (int) Math.min(parameters.length, (long) from + width);
    while (parameters[end - 1] >= limit) {
      end--;
    }
    return end;
  }

  /** Returns the number of stripes for a feature that keeps its position. */
  private int stripe(int feature) {
    int group = feature / numStripes;
    return group >= numGroups ? numStripes : (feature % numStripes + rotation(group)) % numStripes;
  }

  private int rotation(int group) {
    return Math.floorMod(IndexPermutation.mix(group), numStripes);
  }

  int parameterAt(int position) {
    int row = position / width;
    if (row >= numStripes * numGroups) {
      return position;
    }
    int group = row % numGroups;
    int feature = group * numStripes + Math.floorMod(row / numGroups - rotation(group), numStripes);
    return feature * width + position % width;
  }

  /** Returns the same initial weights by position. */
  public InitialWeights apply(InitialWeights initial) {
    if (initial instanceof InitialWeights.Given given) {
      double[] values = new double[given.values().length];
      Arrays.setAll(values, position -> given.at(parameterAt(position)));
      return new InitialWeights.Given(values);
    } else if (initial instanceof InitialWeights.WithIntercept start) {
      return new InitialWeights.WithIntercept(
          new InitialWeights.Interleaved(start.others().drawn(), this, 0),
          start.position(),
          start.intercept());
    }
    return initial.areZero()
        ? initial
        : new InitialWeights.Interleaved((InitialWeights.Drawn) initial, this, 0);
  }
}
