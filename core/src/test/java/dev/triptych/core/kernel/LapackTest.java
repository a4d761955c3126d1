package dev.triptych.core.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import dev.ludovic.netlib.blas.BLAS;
import dev.ludovic.netlib.lapack.LAPACK;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.netlib.util.intW;

class LapackTest {
  /** The JVM runs a static initializer in one thread, and makes all others wait for it. */
  @Test
  void machineConstantsAreComputedInAStaticInitializer() throws Exception {
    URL[] classPath =
        Stream.of(ConjugateGradients.class, BLAS.class, LAPACK.class, intW.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new);
    List<String> callers = new ArrayList<>();
    try (URLClassLoader fresh =
        new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader()) {
          @Override
          protected Class<?> findClass(String name) throws ClassNotFoundException {
            if (name.equals("org.netlib.lapack.Dlamc2")) {
              StackWalker.getInstance().forEach(frame -> callers.add(frame.getMethodName()));
            }
            return name.startsWith("org.slf4j.") ? Class.forName(name) : super.findClass(name);
          }
        }) {
      Class<?> gram = fresh.loadClass(NormalEquations.class.getName());
      fresh
          .loadClass(ConjugateGradients.class.getName())
          .getMethod("unrotated", int.class, gram)
          .invoke(null, 1, gram.getConstructor(int.class).newInstance(40));
    }
    assertThat(callers).containsSubsequence("dlamch", "<clinit>");
  }
}
