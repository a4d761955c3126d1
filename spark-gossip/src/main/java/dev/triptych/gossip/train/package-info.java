/**
 * Runs gossip nodes on Spark, or in virtual time. What a node does in a round is {@link
 * dev.triptych.gossip.rounds.GossipNode}; this package brings its rows and messages. Start at
 * {@link dev.triptych.gossip.train.GossipTrainer}.
 *
 * <ul>
 *   <li>Driver: {@code GossipRun} cuts a run into {@code Segment}s, evaluates and saves it. {@code
 *       TaskNodes} runs a segment as a job with a {@code SegmentCoordinator}, and {@code
 *       VirtualNodes} simulates it.
 *   <li>Task: {@code GossipTask} runs a {@code RoundWorker} or {@code PairWorker} for each node.
 *       Their mailboxes exchange messages through a {@code NodeTransport}.
 * </ul>
 */
@NullMarked
package dev.triptych.gossip.train;

import org.jspecify.annotations.NullMarked;
