package dev.triptych.core.training;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;

/**
 * The plan of a finished run, and which of its updates each phase made.
 *
 * @param phases by the first update of each; a phase that never began is absent
 */
public record ExecutedPlan(List<Decision> decisions, NavigableMap<Long, Phase> phases) {
  /** For a run that a trainer made without the planner. */
  public static final ExecutedPlan NONE =
      new ExecutedPlan(List.of(), Collections.emptyNavigableMap());

  /** Returns the phase that led to a trace point. */
  public Phase phaseOf(TracePoint point) {
    Map.Entry<Long, Phase> phase = phases.floorEntry(point.updates());
    return phase == null ? Phase.MAIN : phase.getValue();
  }
}
