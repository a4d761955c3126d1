package dev.triptych.experiment;

/**
 * Options whose fields the command line sets. They hold immutable values, and do not change once
 * they are part of an {@link Experiment}.
 */
abstract class OptionGroup implements Cloneable {
  @SuppressWarnings("unchecked")
  static <T extends OptionGroup> T copy(T group) {
    try {
      return (T) group.clone();
    } catch (CloneNotSupportedException e) {
      throw new AssertionError(e);
    }
  }
}
