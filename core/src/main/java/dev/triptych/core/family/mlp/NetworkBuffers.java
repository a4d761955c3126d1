package dev.triptych.core.family.mlp;

import dev.triptych.core.data.RowTile;
import dev.triptych.core.kernel.FloatMatrix;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The scratch space of one pass of a network. Passes reuse it, because allocating megabytes for
 * each mini-batch evicts the weights from the CPU cache and keeps the garbage collector busy.
 */
final class NetworkBuffers {
  private static final Deque<WeakReference<NetworkBuffers>> FREE = new ArrayDeque<>();

  final RowTile tile = new RowTile();
  private final List<FloatMatrix> matrices = new ArrayList<>();
  private final List<double[]> arrays = new ArrayList<>();

  private NetworkBuffers() {}

  /** Returns buffers for the caller alone, which need not release them. */
  static NetworkBuffers borrow() {
    synchronized (FREE) {
      while (!FREE.isEmpty()) {
        NetworkBuffers free = FREE.pop().get();
        if (free != null) {
          return free;
        }
      }
    }
    return new NetworkBuffers();
  }

  /** Returns the array with this number, with at least this length and any content. */
  double[] array(int number, int length) {
    while (arrays.size() <= number) {
      arrays.add(new double[0]);
    }
    if (arrays.get(number).length < length) {
      arrays.set(number, new double[length]);
    }
    return arrays.get(number);
  }

  /** Returns the matrix with this number, with any shape and content. */
  FloatMatrix matrix(int number) {
    while (matrices.size() <= number) {
      matrices.add(new FloatMatrix());
    }
    return matrices.get(number);
  }

  void release() {
    synchronized (FREE) {
      FREE.push(new WeakReference<>(this));
    }
  }
}
