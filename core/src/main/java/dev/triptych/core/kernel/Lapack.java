package dev.triptych.core.kernel;

import dev.ludovic.netlib.lapack.JavaLAPACK;
import dev.ludovic.netlib.lapack.LAPACK;

/**
 * Provides LAPACK instances that threads can share. Java LAPACK computes its machine constants on
 * first use without a lock, and a race leaves wrong constants or an endless loop.
 *
 * <p>Single precision and the eigenvectors of nonsymmetric matrices remain unsafe: {@code slamch}
 * has its own constants, and {@code dlaln2} has static work arrays. Internal; public for the other
 * modules.
 */
public final class Lapack {
  static {
    double unused = JavaLAPACK.getInstance().dlamch("E");
  }

  private Lapack() {}

  /** Returns the Java implementation, which gives the same results on every host. */
  public static LAPACK portable() {
    return JavaLAPACK.getInstance();
  }

  /** Returns the native library if one is installed, and otherwise the Java implementation. */
  public static LAPACK fastest() {
    return LAPACK.getInstance();
  }
}
