package dev.triptych.core.data;

/** Receives the stored values of a block. */
@FunctionalInterface
public interface EntryVisitor {
  void visit(int row, int column, double value);
}
