package dev.triptych.testing;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Runs a {@link FuzzTarget} under Jazzer, which finds these methods by name. */
public final class JazzerEntryPoint {
  private static @Nullable FuzzTarget target;

  private JazzerEntryPoint() {}

  /**
   * Creates the target and writes its seeds.
   *
   * @param args the target's class and the corpus directory
   */
  public static void fuzzerInitialize(String[] args)
      throws IOException, ReflectiveOperationException {
    Constructor<? extends FuzzTarget> constructor =
        Class.forName(args[0]).asSubclass(FuzzTarget.class).getDeclaredConstructor();
    constructor.setAccessible(true);
    target = constructor.newInstance();
    List<byte[]> seeds = target.seeds();
    for (int k = 0; k < seeds.size(); k++) {
      Files.write(Path.of(args[1], "seed-" + k), seeds.get(k));
    }
  }

  /** Throws if the input violates the target's property. */
  public static void fuzzerTestOneInput(byte[] input) throws IOException {
    Objects.requireNonNull(target).check(input);
  }
}
