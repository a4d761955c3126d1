package dev.triptych.core;

/** Tells the product's losses and optimizers, whose names are stable, from a user's classes. */
public final class BuiltIn {
  private BuiltIn() {}

  /** Returns true if this module defines the object's class. */
  public static boolean is(Object value) {
    return value.getClass().getName().startsWith(BuiltIn.class.getPackageName() + ".");
  }
}
