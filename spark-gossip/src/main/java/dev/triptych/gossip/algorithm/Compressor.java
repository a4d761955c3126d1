package dev.triptych.gossip.algorithm;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import java.io.Serializable;
import java.util.Arrays;
import org.apache.commons.lang3.math.NumberUtils;

/**
 * What to leave out of a vector v before it travels: Q of Koloskova, Stich, Jaggi 2019 (assumption
 * 1). It keeps part of the vector's energy, ‖v − Q(v)‖² ≤ (1 − δ)‖v‖² with δ &gt; 0; error feedback
 * sends the rest later. A new compressor is a form of message and one entry here.
 *
 * @param fraction of the components that a sparse message keeps; 1 for the others
 */
record Compressor(Form form, double fraction) implements Serializable {
  private static final double DEFAULT_FRACTION = 0.1;

  /** The forms of compressed messages. */
  enum Form implements OptionName {
    /** The k = ⌈fraction · d⌉ components of largest modulus; δ ≥ k/d. */
    TOP_K,
    /** k components drawn at random; δ = k/d in the mean. */
    RANDOM_K,
    /** One bit a component. */
    SIGN,
    /** One byte a component. */
    INT8;

    private boolean isSparse() {
      return this == TOP_K || this == RANDOM_K;
    }
  }

  /**
   * The compressor called {@code text}, such as {@code top-k:0.01} or {@code sign}.
   *
   * @throws InvalidInputException if there is none, or its fraction is not between 0 and 1
   */
  static Compressor byName(String text) {
    String[] parts = text.split(":", 2);
    Form form =
        Arrays.stream(Form.values())
            .filter(
                one -> one.optionName().equals(parts[0]) && (parts.length == 1 || one.isSparse()))
            .findFirst()
            .orElseThrow(
                () ->
                    new InvalidInputException(
                        "unknown compression '%s': expected top-k[:FRACTION], random-k[:FRACTION],"
                                .formatted(text)
                            + " sign or int8"));
    if (parts.length == 1) {
      return new Compressor(form, form.isSparse() ? DEFAULT_FRACTION : 1);
    }
    double fraction = NumberUtils.toDouble(parts[1], Double.NaN);
    require(
        fraction > 0 && fraction <= 1,
        "compression '%s': expected a fraction above 0 and at most 1, got %s",
        text,
        parts[1]);
    return new Compressor(form, fraction);
  }

  /** As on the command line, {@code top-k:0.1}. */
  String name() {
    return form.isSparse() ? form.optionName() + ":" + fraction : form.optionName();
  }

  /**
   * Q(vector); the same seed gives the same message.
   *
   * @param vector read only
   */
  Message compress(double[] vector, long seed) {
    int count = (int) Math.ceil(fraction * vector.length);
    return switch (form) {
      case TOP_K -> SparseMessage.largest(vector, count);
      case RANDOM_K -> SparseMessage.drawn(vector, count, seed);
      case SIGN -> SignMessage.of(vector);
      case INT8 -> QuantizedMessage.of(vector);
    };
  }

  /**
   * A consensus step size γ that works in practice: near 1 for a compressor that loses little,
   * small for one that loses much. For top-k twice the kept part; four times it, as tuned for d =
   * 2,000 in the paper, diverges on d = 40. Less for random-k, which does not know where the
   * differences are.
   */
  double consensusStepSize() {
    return switch (form) {
      case TOP_K -> Math.min(1, 2 * fraction);
      case RANDOM_K -> Math.min(1, 1.6 * fraction);
      case SIGN -> 0.4;
      case INT8 -> 1;
    };
  }
}
