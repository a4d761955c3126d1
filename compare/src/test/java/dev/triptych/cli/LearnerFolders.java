package dev.triptych.cli;

import dev.triptych.core.incremental.FeatureRows;
import dev.triptych.core.incremental.KeptRows;
import dev.triptych.core.incremental.Totals;
import dev.triptych.core.incremental.Totals.LabelMoments;
import dev.triptych.core.training.Decision;
import dev.triptych.ml.history.LearnerFolder;
import dev.triptych.ml.history.Version;
import dev.triptych.ml.history.Version.LearnedBatch;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.jspecify.annotations.Nullable;

/** Learner folders with given histories, written without training. */
public final class LearnerFolders {
  private LearnerFolders() {}

  /** Returns a batch whose checksum follows from its number of rows. */
  public static LearnedBatch batch(long id, long rows, @Nullable Double loss) {
    return new LearnedBatch(id, rows, 3, loss, 0.5, rows + " rows", null);
  }

  /** Writes a folder, and returns its path. */
  public static String write(Path folder, String lossName, LearnedBatch... history) {
    new LearnerFolder(folder.toString(), new Configuration(false), true)
        .append(
            new Version(
                Version.FORMAT,
                1,
                0,
                "dev.triptych.ml.classification.LogisticRegression",
                Map.of("mode", "\"async\""),
                "a model",
                2,
                lossName,
                3.0,
                null,
                new Totals(
                    3, new int[0], new double[0], new LabelMoments(0, 0, 0), 0, 1, null, false),
                List.of(new Decision("Servers", "ps://ann:hunter2@servers", "as requested")),
                List.of(history),
                null,
                List.of(),
                null),
            new FeatureRows(),
            KeptRows.NONE);
    return folder.toString();
  }
}
