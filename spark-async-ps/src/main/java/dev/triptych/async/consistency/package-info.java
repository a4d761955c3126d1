/**
 * May a worker start its next step, or must it wait for slower ones? Start at {@link
 * dev.triptych.async.consistency.Consistency}. And how much does a gradient count that was computed
 * from old weights? {@link dev.triptych.async.consistency.DelayRule} names the rules. Pure: knows
 * no threads, sockets, clocks or Spark.
 */
@NullMarked
package dev.triptych.async.consistency;

import org.jspecify.annotations.NullMarked;
