package dev.triptych.sync;

import dev.triptych.core.Setting;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.checkpoint.Fingerprint;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.Validator;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.files.UrlPasswords;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.commons.lang3.math.NumberUtils;
import org.apache.hadoop.conf.Configuration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes a run's {@link RecoveryPoint}s to its checkpoint directory and reads one back. */
final class SyncCheckpoints {
  private static final Logger LOG = LoggerFactory.getLogger(SyncCheckpoints.class);
  private static final String STEP_SIZE = "step-size";

  /** For an algorithm on the driver; tasks keep their own. */
  final CheckpointSchedule schedule;

  private final TrainingPlan plan;
  private final Configuration conf;
  private final Map<String, String> fingerprint;
  private final @Nullable CheckpointDirectory directory;
  private final @Nullable Validator validator;
  private int numWritten;

  /** Reads all rows once if the run writes or resumes checkpoints. */
  SyncCheckpoints(TrainingPlan plan, TrainingData data, @Nullable Validator validator) {
    this.validator = validator;
    Checkpoints saving = plan.settings().checkpoints();
    this.schedule = new CheckpointSchedule(saving, 0, 0);
    this.plan = plan;
    this.conf = HadoopConf.of(data.blocks().context());
    this.fingerprint =
        saving == null && plan.settings().resumeFrom() == null ? Map.of() : fingerprint(plan, data);
    this.directory = saving == null ? null : open(Setting.CHECKPOINT_DIR, saving.directory());
  }

  /** Full passes do not depend on how rows are assigned, so they resume on any cluster. */
  private static Map<String, String> fingerprint(TrainingPlan plan, TrainingData data) {
    SyncSettings settings = plan.settings();
    Map<String, String> words = new LinkedHashMap<>();
    words.put("sync-algorithm", settings.algorithm().optionName());
    words.putAll(Fingerprint.ignoringRowOrder(plan.objective(), data, settings.run()));
    if (!settings.algorithm().drawsMiniBatches()) {
      words.keySet().removeAll(List.of("workers", "batch", "seed"));
    }
    if (settings.algorithm().searchesLines()) {
      words.keySet().removeAll(List.of("optimizer", STEP_SIZE, "schedule", "epochs"));
    }
    words.put("local-steps", String.valueOf(settings.localSteps()));
    words.put("backup-workers", String.valueOf(settings.backupWorkers()));
    return words;
  }

  private CheckpointDirectory open(Setting option, String path) {
    return CheckpointDirectory.at(option, SyncSettings.checkpointFolder(path), "model", conf);
  }

  /** Returns the point to resume from, or null for a new run. */
  @Nullable RecoveryPoint read() {
    String path = plan.settings().resumeFrom();
    if (path == null) {
      return null;
    }
    CheckpointDirectory.Saved saved = open(Setting.RESUME, path).newest(expectedIn(path));
    try (InputStream in = saved.open(0)) {
      RecoveryPoint point = RecoveryPoint.decode(in.readAllBytes(), plan.numParameters());
      LOG.info(
          "resuming from {} after {} updates",
          UrlPasswords.hidden(saved),
          point.progress().updates());
      return point;
    } catch (IOException | UncheckedIOException e) {
      throw saved.unreadable(e);
    }
  }

  /** An automatic step size comes from a sum over partitions, so it repeats up to rounding. */
  private Map<String, String> expectedIn(String path) {
    String saved =
        CheckpointDirectory.newestFingerprint(SyncSettings.checkpointFolder(path), conf)
            .get(STEP_SIZE);
    double ratio = NumberUtils.toDouble(saved) / plan.settings().run().stepSize().initial();
    Map<String, String> expected = new LinkedHashMap<>(fingerprint);
    if (Math.abs(ratio - 1) < 1e-9) {
      expected.remove(STEP_SIZE);
    }
    return expected;
  }

  /** Writes an encoded point; a failure is logged and does not end the run. */
  void write(double epochs, byte[] point) {
    if (validator != null) {
      validator.save();
    }
    if (Objects.requireNonNull(directory)
        .write(
            Math.round(epochs * plan.numRows()),
            Objects.requireNonNull(plan.settings().checkpoints()).manifest(fingerprint),
            1,
            (part, out) -> out.write(point))) {
      numWritten++;
    }
  }

  void describe(SyncReport report) {
    if (directory != null) {
      report.settings.put("checkpoints", String.valueOf(numWritten));
    }
    if (plan.settings().resumeFrom() != null) {
      report.settings.put("resumed", "yes");
    }
  }
}
