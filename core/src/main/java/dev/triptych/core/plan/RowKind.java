package dev.triptych.core.plan;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.metrics.LabelSums;
import org.jspecify.annotations.Nullable;

/**
 * How the rows of a {@link ModelFamily} are counted, held out and assigned to replicas. The
 * defaults describe labeled feature vectors.
 */
public interface RowKind {
  RowKind VECTORS = new RowKind() {};

  /** Returns false if the rows use their columns and labels to encode something else. */
  default boolean hasFeaturesAndLabels() {
    return true;
  }

  /** Returns true if each stored value is an example, so that samples and splits keep all rows. */
  default boolean hasExampleInEachValue() {
    return false;
  }

  /** Returns the features as users count them. */
  default int numFeatures(int numColumns) {
    return numColumns;
  }

  /** Returns the size of the data in the terms of its users. */
  default String describe(DataSummary data) {
    return Choice.text(
        "%,d rows, %,d features, %,d stored values",
        data.numRows(), data.numFeatures(), data.numStored());
  }

  /** Decides how to prevent overfitting. */
  default Safeguards safeguards(Request request, long numRows, long numStored) {
    return Safeguards.of(request, numRows, numStored);
  }

  /** Turns held-out rows into those that validation scores. */
  default ExampleBlock forValidation(ExampleBlock heldOut) {
    return heldOut;
  }

  /** Returns how many of those rows tell a model from a constant. */
  default double numInformative(LabelSums heldOut) {
    return heldOut.minoritySize();
  }

  /** Returns the replicas that train on such an input, or null for one worker per task slot. */
  default @Nullable Replicas replicas(Request request, Layout.Input input, Resources resources) {
    return Planner.layout(request, input, resources).replicas();
  }
}
