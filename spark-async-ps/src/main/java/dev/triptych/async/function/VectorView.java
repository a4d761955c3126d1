package dev.triptych.async.function;

/**
 * A shard's part of a vector, read-only.
 *
 * @deprecated Use {@link dev.triptych.async.api.Slice#vector}.
 */
@Deprecated
public interface VectorView {
  int length();

  double at(int position);
}
