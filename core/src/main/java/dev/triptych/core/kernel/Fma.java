package dev.triptych.core.kernel;

import com.sun.management.HotSpotDiagnosticMXBean;
import dev.ludovic.netlib.blas.BLAS;
import dev.ludovic.netlib.blas.JavaBLAS;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Method;

/**
 * Avoids fused multiply-add (FMA) on processors that lack it, where the JDK computes it with {@code
 * BigDecimal}, thousands of times slower. Internal; public for the other modules.
 */
public final class Fma {
  /** False also if the JVM does not tell. */
  public static final boolean IS_FAST = option("UseFMA").equals("true");

  /** Only the optimizing compiler turns the Vector API into instructions; the other allocates. */
  public static final boolean IS_FAST_ON_VECTORS =
      IS_FAST && option("TieredStopAtLevel").equals("4");

  private static final BLAS FAST_BLAS = chooseBlas();

  private Fma() {}

  /** Returns an empty text if the JVM does not tell. */
  private static String option(String name) {
    try {
      return ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
          .getVMOption(name)
          .getValue();
    } catch (RuntimeException | LinkageError e) { // Not HotSpot, or without jdk.management.
      return "";
    }
  }

  /** Returns netlib's default, unless that is Java code with slow FMA or vectors. */
  public static BLAS blas() {
    return FAST_BLAS;
  }

  private static BLAS chooseBlas() {
    BLAS usual = BLAS.getInstance();
    boolean usesVectors = usual.getClass().getSimpleName().equals("VectorBLAS");
    if ((usesVectors ? IS_FAST_ON_VECTORS : IS_FAST) || !(usual instanceof JavaBLAS)) {
      return usual;
    }
    try { // Only netlib's loops for Java 8 do without FMA, and their class is not public.
      Method instance = Class.forName("dev.ludovic.netlib.blas.Java8BLAS").getMethod("getInstance");
      instance.setAccessible(true);
      return (BLAS) instance.invoke(null);
    } catch (ReflectiveOperationException e) {
      return usual;
    }
  }

  /** Returns the rounding error of a · b, exactly unless it overflows or underflows. */
  public static double productError(double a, double b) {
    if (IS_FAST) {
      return Math.fma(a, b, -(a * b));
    }
    // Dekker's product: the halves have 26 bits, so their products are exact.
    double a1 = upperHalf(a);
    double b1 = upperHalf(b);
    return a1 * b1 - a * b + a1 * (b - b1) + (a - a1) * b1 + (a - a1) * (b - b1);
  }

  private static double upperHalf(double x) {
    double scaled = (0x1p27 + 1) * x;
    return scaled - (scaled - x);
  }
}
