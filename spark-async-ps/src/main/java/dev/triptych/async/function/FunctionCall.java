package dev.triptych.async.function;

import java.nio.DoubleBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.DoubleStream;

/**
 * A function's class name and its arguments: vector names and numbers.
 *
 * @deprecated Use {@code ParameterRun.call}.
 */
@Deprecated
@SuppressWarnings("ArrayRecordComponent")
public record FunctionCall(String function, List<String> vectors, double[] numbers) {
  public FunctionCall {
    vectors = List.copyOf(vectors);
  }

  public static FunctionCall of(
      Class<? extends ServerFunction> function, List<String> vectors, double... numbers) {
    return new FunctionCall(function.getName(), vectors, numbers);
  }

  /** Returns the name of vector k. */
  public String vector(int k) {
    require(k < vectors.size(), "expected at least %d vectors, got %s", k + 1, vectors);
    return vectors.get(k);
  }

  /** Returns number k. */
  public double number(int k) {
    require(k < numbers.length, "expected at least %d numbers, got %d", k + 1, numbers.length);
    return numbers[k];
  }

  /** Returns number k, which must be an integer in [min, max]. */
  public int whole(int k, int min, int max) {
    double x = number(k);
    boolean isValid = x >= min && x <= max && x == Math.rint(x);
    require(isValid, "number %d: expected a whole number from %d to %d, got %s", k, min, max, x);
    return (int) x;
  }

  /** Packs the arguments for the protocol, which carries only numbers: names go as characters. */
  public double[] encode() {
    DoubleStream.Builder out = DoubleStream.builder().add(vectors.size());
    vectors.forEach(name -> name.chars().forEach(out.add(name.length())::add));
    return DoubleStream.concat(out.build(), Arrays.stream(numbers)).toArray();
  }

  static FunctionCall decode(ServerFunction function, double[] encoded) {
    DoubleBuffer in = DoubleBuffer.wrap(encoded);
    List<String> vectors = new ArrayList<>();
    for (int count = (int) in.get(); count > 0; count--) {
      StringBuilder name = new StringBuilder();
      DoubleStream.generate(in::get).limit((long) in.get()).forEach(c -> name.append((char) c));
      vectors.add(name.toString());
    }
    double[] numbers = Arrays.copyOfRange(encoded, in.position(), encoded.length);
    return of(function.getClass(), vectors, numbers);
  }

  @SuppressWarnings("AnnotateFormatMethod")
  static void require(boolean condition, String format, Object... arguments) {
    if (!condition) {
      throw new IllegalArgumentException(format.formatted(arguments));
    }
  }
}
