/**
 * What does one shard answer to which request, and when? Start at {@code ServerUpdate}, the
 * algorithm; {@link dev.triptych.async.shard.ShardMachine} is that and everything else that happens
 * to a shard, and what the server, the simulation and the tests drive. Its parts: {@code
 * WorkerTable} (who pushes, and how far each worker is), {@code Steps} (what step a gradient leads
 * to), {@link dev.triptych.async.shard.Shard} (the weights, and how a gradient changes them) and
 * {@code TrainingRecord} (how far the training is, and its snapshots). {@link
 * dev.triptych.async.shard.Replica} and {@link dev.triptych.async.shard.Coordinator} let a shard
 * survive the loss of its server. Pure: knows no threads, sockets, clocks or Spark; time comes in
 * as a number.
 */
@NullMarked
package dev.triptych.async.shard;

import org.jspecify.annotations.NullMarked;
