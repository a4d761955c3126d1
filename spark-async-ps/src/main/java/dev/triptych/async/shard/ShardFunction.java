package dev.triptych.async.shard;

import dev.triptych.async.protocol.Request;
import java.lang.reflect.Modifier;

/**
 * What a server knows of a user's function. Users implement {@code ServerFunction}, which belongs
 * to the API above the servers.
 */
public interface ShardFunction {
  /** Numbers that a function may send back at most. */
  int MAX_RESULT = 1 << 20;

  /** Returns the result of one shard, whose position 0 holds the parameter {@code first}. */
  double[] applyTo(Shard shard, int first, double[] numbers);

  /**
   * A new instance of the named class.
   *
   * @param loader where to look
   * @throws IllegalArgumentException if there is none, or it is no function with a public
   *     constructor without parameters; no code of any other class was run
   */
  static ShardFunction named(String className, ClassLoader loader) {
    try {
      Class<?> found = Class.forName(className, false, loader);
      if (!ShardFunction.class.isAssignableFrom(found)
          || Modifier.isAbstract(found.getModifiers())) {
        throw new IllegalArgumentException(className + " is no ServerFunction");
      }
      return (ShardFunction) found.getConstructor().newInstance();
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
  static double[] run(Request.CallFunction call, Shard shard) {
    String className = call.function();
    ShardFunction function = named(className, ShardFunction.class.getClassLoader());
    double[] result;
    try {
      result = function.applyTo(shard, call.first(), call.numbers());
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
