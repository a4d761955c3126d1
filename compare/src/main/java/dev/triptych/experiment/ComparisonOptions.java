package dev.triptych.experiment;

import static dev.triptych.experiment.Scope.Role.COMPARISON;

import java.util.List;
import picocli.CommandLine.Option;

/** Which runs to make. */
public final class ComparisonOptions extends OptionGroup {
  @Scope(role = COMPARISON)
  @Option(
      names = {"--modes", "--mode"},
      split = ",",
      paramLabel = "MODE",
      description =
          "sync, async, gossip or mllib (default: compare sync,async,gossip; train sync).")
  public List<Mode> modes;

  @Scope(role = COMPARISON)
  @Option(
      names = "--no-control",
      fallbackValue = "true",
      description =
          "Compare on one kind of workers: with the stragglers of --slow-worker, or else without any.")
  boolean noControl;

  @Scope(role = COMPARISON)
  @Option(
      names = "--best-effort-only",
      fallbackValue = "true",
      description =
          "Compare only the modes' default plans, without the runs that share one optimizer.")
  boolean bestEffortOnly;

  @Scope(role = COMPARISON)
  @Option(
      names = "--no-whole-fits",
      fallbackValue = "true",
      description =
          "Rank by the training time to 1%% relative suboptimality or a held-out loss, instead of by whole fits.")
  boolean noWholeFits;

  /**
   * Whether time matters: then modes are warmed up, and what the user leaves open is chosen so that
   * the modes can be told apart.
   */
  public boolean compares;

  public ComparisonOptions(boolean compares) {
    this.compares = compares;
    this.modes = compares ? List.of(Mode.SYNC, Mode.ASYNC, Mode.GOSSIP) : List.of(Mode.SYNC);
  }
}
