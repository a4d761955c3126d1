package dev.triptych.sync;

/** Settings that only the estimators' runner otherwise builds. */
final class TestSettings {
  private TestSettings() {}

  static SyncSettings withSteps(SyncSettings given, int backupWorkers, int localSteps) {
    return copy(given, backupWorkers, localSteps, 0);
  }

  static SyncSettings withLocalPasses(SyncSettings given, int passes) {
    return copy(given, 0, 1, passes);
  }

  private static SyncSettings copy(SyncSettings given, int backups, int localSteps, int passes) {
    return new SyncSettings(
        given.run(),
        given.algorithm(),
        given.aggregation(),
        true,
        backups,
        localSteps,
        passes,
        given.stop(),
        null,
        null,
        null);
  }
}
