package dev.triptych.ml.history;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.incremental.FeatureRows;
import dev.triptych.spark.UrlPasswords;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.List;
import org.apache.commons.collections4.ListUtils;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSError;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A learner's state in memory, kept equal to a log of versions in a folder. A version has only the
 * features of its batch, until such versions add up to half of the model; then a snapshot follows.
 * So saving costs time in proportion to the batch, on average. Not thread-safe.
 */
public final class LearnerFolder {
  /** The batches that the history keeps. */
  public static final int MAX_HISTORY = 10_000;

  private static final Logger LOG = LoggerFactory.getLogger(LearnerFolder.class);

  /** Opening a file costs about as much as reading this many features. */
  private static final int FEATURES_PER_FILE = 100;

  private static final int MAX_READ_ATTEMPTS = 5;

  private final String shown;
  private final VersionFiles files;
  private final boolean hasRows;
  private FeatureRows rows = new FeatureRows();
  private List<LearnedBatch> history = List.of();
  private @Nullable Version latest;
  private long latestTime;
  private long sinceSnapshot;
  private long lastWritten;

  /** Opens a folder, which need not exist; without {@code hasRows}, only headers are read. */
  public LearnerFolder(String path, Configuration conf, boolean hasRows) {
    this.shown = UrlPasswords.hidden(path);
    this.hasRows = hasRows;
    try {
      files = new VersionFiles(path, conf);
    } catch (IOException | RuntimeException e) { // Such as a missing class of the file system.
      throw failure("cannot open", e);
    }
  }

  /** Reads what others have written, and returns the latest version, or null if there is none. */
  public @Nullable Version refresh() {
    for (int attempt = 1; ; attempt++) {
      try {
        read(files.latest());
        return latest;
      } catch (IOException e) {
        latest = null;
        // The writer may have pruned a file since the listing.
        if (!(e instanceof FileNotFoundException) || attempt == MAX_READ_ATTEMPTS) {
          throw failure("cannot read", e);
        }
      }
    }
  }

  /** Like {@link #refresh}, but fails without a version. */
  public Version requireVersion() {
    Version version = refresh();
    if (version == null) {
      throw new InvalidInputException(
          shown + ": no batch has been learned here yet; check the path, or call update first");
    }
    return version;
  }

  /** Like {@link #refresh}, but fails if this object has written and another has since. */
  public @Nullable Version refreshToWrite() {
    Version version = refresh();
    requireOnlyWriter(lastWritten == 0 || (version != null && version.number() == lastWritten));
    return version;
  }

  private void read(long number) throws IOException {
    long known = latest == null ? 0 : latest.number();
    long snapshot =
        number == 0
            ? 1
            : latest != null && number == known
                ? latest.snapshot()
                : files.read(number, null).snapshot();
    // Another time shows that the folder has been replaced.
    if (known < snapshot || number < known || files.time(known) != latestTime) {
      snapshot = number == 0 ? 1 : files.read(number, null).snapshot();
      known = snapshot - 1;
      rows = new FeatureRows();
      history = List.of();
      latest = null;
    }
    while (known < number) {
      apply(files.read(++known, hasRows ? this::add : null));
    }
    latestTime = number == 0 ? 0 : files.time(number);
  }

  private void add(FeatureRows changed) {
    sinceSnapshot += changed.size() + FEATURES_PER_FILE;
    if (rows.size() == 0) {
      rows = changed;
    } else {
      rows.putAll(changed);
    }
  }

  private void apply(Version version) {
    boolean isSnapshot = version.snapshot() == version.number();
    history = isSnapshot ? version.history() : extended(version.history());
    sinceSnapshot = isSnapshot ? 0 : sinceSnapshot;
    latest = version;
  }

  private List<LearnedBatch> extended(List<LearnedBatch> more) {
    List<LearnedBatch> all = ListUtils.union(history, more);
    return List.copyOf(all.subList(Math.max(0, all.size() - MAX_HISTORY), all.size()));
  }

  /**
   * Saves the version after the latest one, and takes over its rows. If this fails, the state stays
   * as it was.
   */
  public void append(Version next, FeatureRows changed) {
    long base = latest == null ? 0 : latest.snapshot();
    boolean isSnapshot = 2 * (sinceSnapshot + changed.size()) >= rows.size() + history.size();
    Version version =
        isSnapshot
            ? next.with(next.number(), extended(next.history()))
            : next.with(base, next.history());
    try {
      requireOnlyWriter(files.add(version, changed, isSnapshot ? rows : new FeatureRows()));
      latestTime = files.time(version.number());
    } catch (IOException | FSError e) { // Hadoop's local file system throws FSError on a full disk.
      throw failure("cannot save to", e);
    }
    add(changed);
    apply(version);
    lastWritten = version.number();
    try {
      files.prune(base, lastWritten); // Readers may still need the previous snapshot.
    } catch (IOException e) {
      LOG.warn("{}", failure("cannot remove old versions from", e).getMessage());
    }
  }

  private void requireOnlyWriter(boolean isOnly) {
    if (!isOnly) {
      throw new IllegalStateException(
          shown
              + ": another learner has written to this folder, so this batch was not learned; stop one of them, or create a new learner to take over");
    }
  }

  private InvalidInputException failure(String what, Throwable cause) {
    return new InvalidInputException(
        what + " " + shown + ": " + UrlPasswords.hidden(InvalidInputException.firstLine(cause)));
  }

  public FeatureRows rows() {
    return rows;
  }

  /** Returns the latest batches in the order in which they were learned. */
  public List<LearnedBatch> history() {
    return history;
  }

  /** Returns the path without passwords. */
  @Override
  public String toString() {
    return shown;
  }
}
