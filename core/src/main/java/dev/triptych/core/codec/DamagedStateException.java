package dev.triptych.core.codec;

import java.io.IOException;

/** The bytes are no state that {@link StateWriter} has written, or not all of it. */
public final class DamagedStateException extends IOException {
  /** One line that says what was found. */
  public DamagedStateException(String message) {
    super(message);
  }
}
