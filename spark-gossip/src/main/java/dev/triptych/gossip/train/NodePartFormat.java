package dev.triptych.gossip.train;

import dev.triptych.core.model.Objective;
import dev.triptych.core.state.StateReader;
import dev.triptych.core.state.StateWriter;
import dev.triptych.core.training.RunSettings;
import dev.triptych.gossip.algorithm.NodeState;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Serializable;

/** The format of a node's checkpoint part: its state, followed by its counters. */
record NodePartFormat(Objective objective, RunSettings run) implements Serializable {
  void write(StateHandle handle, NodeTally tally, OutputStream to) throws IOException {
    NodeState state = handle.load(tally.node, objective, run);
    if (state == null) {
      throw new IOException("the state of node " + tally.node + " was lost with its executor");
    }
    OutputStream buffered = new BufferedOutputStream(to);
    StateWriter out = new StateWriter(buffered);
    state.writeTo(out);
    tally.writeTo(out);
    out.finish();
    buffered.flush();
  }

  /** Returns the state of the tally's node and fills in the tally. */
  NodeState read(NodeTally tally, InputStream from) throws IOException {
    StateReader in = new StateReader(new BufferedInputStream(from));
    NodeState state =
        NodeState.read(tally.node, objective.model().numParameters(), run.optimizer(), in);
    if (!in.isLegacy()) {
      tally.read(in);
    }
    in.finish();
    return state;
  }
}
