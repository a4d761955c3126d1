package dev.triptych.async.api;

import java.lang.reflect.Modifier;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.stream.DoubleStream;

/** Finds functions by class name on this process's class path and runs them; has two of its own. */
public final class ServerFunctions {
  /** Numbers that a function may send back at most. */
  public static final int MAX_RESULT = 1 << 20;

  private ServerFunctions() {}

  /** ‖w‖₂: one number. */
  public static final class L2Norm implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      double sum = 0;
      for (int j = 0; j < slice.length(); j++) {
        sum += slice.weight(j) * slice.weight(j);
      }
      return new double[] {Math.sqrt(sum)};
    }

    @Override
    public double[] combine(double[] left, double[] right, double[] numbers) {
      return new double[] {Math.hypot(left[0], right[0])};
    }
  }

  /**
   * The k = {@code numbers[0]} weights of largest magnitude with their parameters: parameter,
   * weight, parameter, weight, …, largest magnitude first, of equal ones the smaller parameter
   * first. Fewer when there are fewer weights that are not zero.
   */
  public static final class Largest implements ServerFunction {
    private record Entry(double parameter, double weight) {
      static final Comparator<Entry> WORST_FIRST =
          Comparator.<Entry>comparingDouble(entry -> Math.abs(entry.weight))
              .thenComparing(entry -> -entry.parameter);
    }

    @Override
    public double[] apply(Slice slice, double[] numbers) {
      PriorityQueue<Entry> best = new PriorityQueue<>(Entry.WORST_FIRST);
      for (int j = 0; j < slice.length(); j++) {
        offer(best, slice.first() + j, slice.weight(j), numbers);
      }
      return sorted(best);
    }

    @Override
    public double[] combine(double[] left, double[] right, double[] numbers) {
      PriorityQueue<Entry> best = new PriorityQueue<>(Entry.WORST_FIRST);
      for (double[] pairs : new double[][] {left, right}) {
        for (int p = 0; p < pairs.length; p += 2) {
          offer(best, pairs[p], pairs[p + 1], numbers);
        }
      }
      return sorted(best);
    }

    private static void offer(
        PriorityQueue<Entry> best, double parameter, double weight, double[] numbers) {
      boolean isFull = best.size() >= Math.min(numbers[0], MAX_RESULT / 2);
      if (weight != 0 && (!isFull || Math.abs(weight) > Math.abs(best.element().weight))) {
        best.add(new Entry(parameter, weight));
        if (isFull) {
          best.remove();
        }
      }
    }

    private static double[] sorted(PriorityQueue<Entry> best) {
      return best.stream()
          .sorted(Entry.WORST_FIRST.reversed())
          .flatMapToDouble(entry -> DoubleStream.of(entry.parameter, entry.weight))
          .toArray();
    }
  }

  /**
   * A new instance of the named class.
   *
   * @param loader where to look
   * @throws IllegalArgumentException if there is none, or it is no {@link ServerFunction} with a
   *     public constructor without parameters; no code of any other class was run
   */
  public static ServerFunction named(String className, ClassLoader loader) {
    try {
      Class<?> found = Class.forName(className, false, loader);
      if (!ServerFunction.class.isAssignableFrom(found)
          || Modifier.isAbstract(found.getModifiers())) {
        throw new IllegalArgumentException(className + " is no " + ServerFunction.class.getName());
      }
      return (ServerFunction) found.getConstructor().newInstance();
    } catch (ClassNotFoundException e) {
      throw new IllegalArgumentException("no class " + className + " on this class path", e);
    } catch (ReflectiveOperationException | LinkageError e) {
      throw new IllegalArgumentException(
          className + " needs to be public with a public constructor without parameters: " + e, e);
    }
  }

  /**
   * The result of a function of this class path on one shard.
   *
   * @throws IllegalArgumentException in one line, if it threw, gave nothing, or gave more than
   *     {@link #MAX_RESULT} numbers
   */
  public static double[] run(String className, Slice slice, double[] numbers) {
    ServerFunction function = named(className, ServerFunctions.class.getClassLoader());
    double[] result;
    try {
      result = function.apply(slice, numbers);
    } catch (RuntimeException | LinkageError | StackOverflowError | AssertionError e) {
      throw new IllegalArgumentException(className + " failed: " + e, e);
    } catch (OutOfMemoryError e) {
      throw new IllegalArgumentException(className + " asked for too much memory", e);
    }
    if (result == null || result.length > MAX_RESULT) {
      throw new IllegalArgumentException(
          className
              + (result == null
                  ? " gave no result"
                  : " returned %d numbers, the limit is %d".formatted(result.length, MAX_RESULT)));
    }
    return result;
  }
}
