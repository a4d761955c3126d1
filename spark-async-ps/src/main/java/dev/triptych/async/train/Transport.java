package dev.triptych.async.train;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.worker.SharedWeights;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.Setting;

/** How gradients of an asynchronous run reach the weights. */
public enum Transport implements OptionName {
  /** Messages to parameter servers, over sockets. */
  SOCKET,
  /**
   * Hogwild: all workers of one process change one array without locks, so that updates may be lost
   * and no run is like another ({@link dev.triptych.async.worker.SharedWeights}).
   */
  MEMORY,
  /** The same array behind one lock: no update is lost and none is seen half. */
  LOCKED;

  /** The algorithm's name where no servers decide on it. */
  String algorithm() {
    return this == MEMORY ? "hogwild" : optionName();
  }

  /**
   * Refuses what shared memory cannot do.
   *
   * @param optimizer its name
   * @throws InvalidInputException says what was expected
   */
  public void check(Consistency consistency, DelayRule delayRule, String optimizer) {
    if (this == SOCKET) {
      return;
    }

    require(
        consistency.kind() == Consistency.Kind.ASP,
        "%s %s: shared memory has no synchronization; expected %s asp, got %s",
        Setting.TRANSPORT,
        optionName(),
        Setting.CONSISTENCY,
        consistency.kind().optionName());
    require(
        delayRule.equals(DelayRule.none()),
        "%s %s: there are no delay rules in shared memory",
        Setting.TRANSPORT,
        optionName());
    require(
        SharedWeights.OPTIMIZERS.contains(optimizer),
        "%s %s: expected %s %s, got %s",
        Setting.TRANSPORT,
        optionName(),
        Setting.OPTIMIZER,
        String.join(" or ", SharedWeights.OPTIMIZERS),
        optimizer);
  }

  /**
   * Refuses a cluster whose workers do not share a process.
   *
   * @param local whether everything runs in the driver's process
   * @throws InvalidInputException says what was expected
   */
  public void checkMaster(boolean local, String master) {
    require(
        this == SOCKET || local,
        "%s %s: all workers have to share one process, as with --master local[N]; got %s",
        Setting.TRANSPORT,
        optionName(),
        master);
  }
}
