package dev.triptych.experiment;

/**
 * Divides a comparison's time between the whole fits and the race, which is the runs with the same
 * optimizer. So that every mode appears in both, the first round of each may end late.
 */
final class FitBudget {
  /** Fits take from this share only while the advice or its time is open. */
  private static final double RACE_SHARE = 0.5;

  /** Fits leave this share to the race. */
  private static final double RESERVED_SHARE = 0.25;

  /** A first round may end late by this share, plus the time of loading. */
  private static final double MAX_OVERRUN = 0.12;

  /** The time of a race, in rounds of whole fits on the same rows. */
  private static final double ROUNDS_PER_RACE = 3;

  private final TimeBudget budget;
  private final double ofRace;
  private final double maxOverrun;
  private double reserved;

  /** Divides the time that is left after loading. */
  FitBudget(TimeBudget budget, boolean hasRace) {
    this.budget = budget;
    double divided = hasRace && budget.isLimited() ? budget.trainingSecondsLeft() : 0;
    ofRace = RACE_SHARE * divided;
    reserved = RESERVED_SHARE * divided;
    maxOverrun =
        budget.isLimited() ? budget.secondsUsed() + MAX_OVERRUN * budget.totalSeconds() : 0;
  }

  void allowOverrun(boolean isAllowed) {
    budget.overrun(isAllowed ? maxOverrun : 0);
  }

  /** Keeps at least half a race on a sample whose round took these seconds. */
  void expectRound(double seconds) {
    reserved = ofRace > 0 ? Math.max(reserved, ROUNDS_PER_RACE / 2 * seconds) : 0;
  }

  /** Returns the seconds for fits that the advice needs. */
  double secondsLeft() {
    return budget.trainingSecondsLeft() - reserved;
  }

  /** Returns the seconds for fits that only make a time more precise. */
  double spareSeconds() {
    return budget.trainingSecondsLeft() - ofRace;
  }

  /** Returns the seconds after which a fit that has begun is cancelled. */
  double secondsOfFit() {
    return secondsLeft() + reserved / 2;
  }

  /** Returns the race's share of the rows, and lets it end late if even the smallest needs that. */
  double beginRace(SampleSizes sizes) {
    allowOverrun(false);
    double ofRound = budget.trainingSecondsLeft() / ROUNDS_PER_RACE;
    double share = sizes.within(ofRound);
    allowOverrun(sizes.measured(share) > ofRound);
    return share;
  }
}
