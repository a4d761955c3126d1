package dev.triptych.core.data;

/** The weighted mean and standard deviation of every feature, zeros included. */
public interface FeatureMoments {
  int numFeatures();

  double mean(int feature);

  double standardDeviation(int feature);
}
