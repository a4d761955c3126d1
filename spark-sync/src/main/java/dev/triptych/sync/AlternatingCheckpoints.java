package dev.triptych.sync;

import dev.triptych.core.Setting;
import dev.triptych.core.family.ratings.AlternatingPlan;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.checkpoint.Fingerprint;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.files.UrlPasswords;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Writes and reads the checkpoints of alternating least squares. Internal; public for the
 * estimator.
 */
public final class AlternatingCheckpoints {
  private final @Nullable Checkpoints saving;
  private final @Nullable String resumeFrom;
  private final Configuration conf;
  private final Map<String, String> fingerprint = new LinkedHashMap<>();
  private final CheckpointSchedule schedule;

  /**
   * Reads all ratings once if the run writes or resumes checkpoints. An iteration does not depend
   * on the workers, so their number may change.
   *
   * @param byUser all ratings, also the held-out ones
   */
  public AlternatingCheckpoints(
      @Nullable Checkpoints saving,
      @Nullable String resumeFrom,
      AlternatingPlan plan,
      Supplier<TrainingData> byUser,
      long seed,
      SparkContext spark) {
    this.saving = saving;
    this.resumeFrom = resumeFrom;
    this.conf = HadoopConf.of(spark);
    this.schedule = new CheckpointSchedule(saving, 0, System.nanoTime());
    if (saving != null || resumeFrom != null) {
      fingerprint.put("sync-algorithm", AlternatingTrainer.NAME);
      fingerprint.put("model", ItemFactors.NAME);
      fingerprint.put("seed", String.valueOf(seed));
      fingerprint.put("data", Fingerprint.ofRows(byUser.get(), true));
      fingerprint.putAll(plan.fingerprint());
    }
  }

  /** Returns true if a run that resumes from this directory would continue a checkpoint. */
  public static boolean existIn(String directory, SparkContext spark) {
    String folder = SyncSettings.checkpointFolder(directory);
    return !CheckpointDirectory.at(Setting.RESUME, folder, "model", HadoopConf.of(spark)).isEmpty();
  }

  private CheckpointDirectory open(Setting option, String path) {
    return CheckpointDirectory.at(option, SyncSettings.checkpointFolder(path), "model", conf);
  }

  /** Returns a new state if there is no checkpoint yet. */
  AlternatingState read(int numCandidates, int maxWeights) {
    if (resumeFrom == null) {
      return new AlternatingState();
    }
    CheckpointDirectory directory = open(Setting.RESUME, resumeFrom);
    if (directory.isEmpty()) {
      LoggerFactory.getLogger(AlternatingCheckpoints.class)
          .warn(
              "no checkpoint in {} yet; starting from the beginning",
              UrlPasswords.hidden(SyncSettings.checkpointFolder(resumeFrom)));
      return new AlternatingState();
    }
    CheckpointDirectory.Saved saved = directory.newest(fingerprint);
    try (InputStream in = saved.open(0)) {
      return AlternatingState.read(in, numCandidates, maxWeights);
    } catch (IOException e) {
      throw saved.unreadable(e);
    }
  }

  /** Writes the state if that is due; a failure is logged and does not end the run. */
  void offer(AlternatingState state, long numRatings) {
    if (saving == null || !schedule.isDue(state.last().epochs(), System.nanoTime())) {
      return;
    }
    schedule.saved(state.last().epochs(), System.nanoTime());
    open(Setting.CHECKPOINT_DIR, saving.directory())
        .write(
            state.last().updates() * numRatings,
            saving.manifest(fingerprint),
            1,
            (part, out) -> state.write(out));
  }
}
