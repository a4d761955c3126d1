package dev.triptych.ml.history;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.incremental.FeatureRows;
import dev.triptych.core.incremental.KeptRows;
import dev.triptych.ml.history.Version.LearnedBatch;
import dev.triptych.spark.files.UrlPasswords;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSError;
import org.apache.hadoop.fs.Path;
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

  /** The latest batches that a rollback can always undo. */
  private static final int MIN_UNDOABLE = 7;

  private static final Logger LOG = LoggerFactory.getLogger(LearnerFolder.class);

  /** Opening a file costs about as much as reading this many features. */
  private static final int FEATURES_PER_FILE = 100;

  /** The values of kept rows that take as much space as a feature. */
  private static final int VALUES_PER_FEATURE = 4;

  private static final int MAX_READ_ATTEMPTS = 5;

  private final String shown;
  private final VersionFiles files;
  private final boolean hasRows;
  private final String writer = UUID.randomUUID().toString();
  // By the number of a file that has been read.
  private final Map<Long, Mark> marks = new HashMap<>();
  private FeatureRows rows = new FeatureRows();
  private KeptRows kept = KeptRows.NONE;
  private List<LearnedBatch> history = List.of();
  private @Nullable Version latest;
  private long latestTime;
  private long sinceSnapshot;
  private long lastWritten;

  /** The latest batch of a version, and the snapshot and any table that it needs. */
  private record Mark(long batchId, long snapshot, @Nullable TableHeader table) {}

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

  /**
   * Like {@link #refresh}, but fails if this object has written, and since then another one has, or
   * versions have been lost.
   */
  public @Nullable Version refreshToWrite() {
    Version version = refresh();
    if ((version == null ? 0 : version.number()) < lastWritten) {
      throw new IllegalStateException(
          shown
              + ": batches that this learner saved here are missing, so this batch was not learned; restore the folder, or create a new learner to continue without them");
    }
    requireOnlyWriter(lastWritten == 0 || (version != null && writer.equals(version.writer())));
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
      kept = KeptRows.NONE;
      history = List.of();
      latest = null;
      marks.clear();
    }
    while (known < number) {
      apply(files.read(++known, hasRows ? this::readBody : null));
    }
    latestTime = number == 0 ? 0 : files.time(number);
  }

  private void readBody(Version header, InputStream in) throws IOException {
    FeatureRows changed = FeatureRows.read(new StateReader(in));
    add(changed, header.format() == 1 ? KeptRows.NONE : kept.followedBy(new StateReader(in)));
  }

  private static long size(FeatureRows features, KeptRows sample, boolean isWhole) {
    return features.size() + sample.numValues(isWhole) / VALUES_PER_FEATURE;
  }

  private void add(FeatureRows changed, KeptRows next) {
    sinceSnapshot += size(changed, next, false) + FEATURES_PER_FILE;
    kept = next;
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
   * Saves the version after the latest one, and takes over its rows. Publishing the file commits
   * it, so later errors are only logged. If this fails, the state in memory stays as it was.
   */
  public void append(Version next, FeatureRows changed, KeptRows nextKept) {
    long base = latest == null ? 0 : latest.snapshot();
    boolean deletesRows = kept.size() > 0 && nextKept.size() == 0;
    boolean isSnapshot =
        deletesRows
            || 2 * (sinceSnapshot + size(changed, nextKept, false))
                >= size(rows, kept, true) + history.size()
            || latest == null;
    Version version =
        isSnapshot
            ? next.with(next.number(), extended(next.history()), writer)
            : next.with(base, next.history(), writer);
    save(version, changed, isSnapshot ? rows : new FeatureRows(), nextKept);
    add(changed, nextKept);
    apply(version);
    try {
      latestTime = files.time(lastWritten); // Without it, the next batch reads the folder again.
      long first = deletesRows ? 0 : firstForRollback();
      // Readers may still need the previous snapshot.
      files.prune(deletesRows ? lastWritten : Math.min(base, first), lastWritten);
      if (first > 0 && version.table() != null) {
        files.pruneTables(tablesForRollback(), lastWritten);
      }
    } catch (IOException | RuntimeException e) {
      LOG.warn(
          "{}: saved version {}, but cannot remove older ones yet: {}",
          shown,
          lastWritten,
          reason(e));
    }
  }

  private void save(Version version, FeatureRows changed, FeatureRows earlier, KeptRows nextKept) {
    try {
      requireOnlyWriter(files.add(version, changed, earlier, nextKept) || isPublished(version));
    } catch (IOException | FSError e) { // Hadoop's local file system throws FSError on a full disk.
      if (!isPublished(version)) {
        throw failure("cannot save to", e);
      }
    }
    lastWritten = version.number();
  }

  /** Returns the oldest file that undoing the latest batches needs, or 0 to keep all. */
  private long firstForRollback() throws IOException {
    long oldest = history.get(Math.max(0, history.size() - 1 - MIN_UNDOABLE)).id();
    long number = versionAfter(oldest, lastWritten);
    marks.keySet().removeIf(other -> other < number);
    return number == 0 ? 0 : Objects.requireNonNull(marks.get(number)).snapshot;
  }

  /** Returns the tables of the files that {@link #firstForRollback} has marked. */
  private Set<String> tablesForRollback() {
    return marks.values().stream()
        .flatMap(mark -> Stream.ofNullable(mark.table))
        .map(TableHeader::name)
        .collect(Collectors.toSet());
  }

  /** Returns a name for the table of the next version, which no other attempt has. */
  public String newTableName() {
    return VersionFiles.newTableName(latest == null ? 1 : latest.number() + 1);
  }

  /** Returns the path of a table. */
  public Path pathOf(String table) {
    return files.pathOf(table);
  }

  /** Returns the version that was last read or saved, or null. */
  public @Nullable Version latest() {
    return latest;
  }

  /**
   * Returns the latest file up to a number whose state is that after a batch, or 0 if it is gone.
   */
  private long versionAfter(long batchId, long last) throws IOException {
    try {
      for (long number = last; number > 0; number--) {
        Mark mark = marks.get(number);
        if (mark == null) {
          Version header = files.read(number, null);
          mark =
              new Mark(
                  header.history().get(header.history().size() - 1).id(),
                  header.snapshot(),
                  header.table());
          marks.put(number, mark);
        }
        if (mark.batchId == batchId) {
          return number;
        }
      }
    } catch (FileNotFoundException e) {
      LOG.debug("{}: the state after batch {} has been pruned", shown, batchId);
    }
    return 0;
  }

  /**
   * Saves the state after an earlier batch as the next version, so that one new file commits it.
   *
   * @param undone for {@link Version#undone}
   */
  public void restore(long batchId, List<LearnedBatch> undone) {
    long last = Objects.requireNonNull(latest).number();
    try {
      long number = versionAfter(batchId, last);
      TableHeader table = number == 0 ? null : Objects.requireNonNull(marks.get(number)).table;
      if (number == 0 || (table != null && !files.hasTable(table.name()))) {
        throw new FileNotFoundException();
      }
      latest = null;
      read(number);
      Version earlier = Objects.requireNonNull(latest);
      save(
          earlier.with(last + 1, last + 1, history, writer, undone), new FeatureRows(), rows, kept);
    } catch (FileNotFoundException e) {
      throw new InvalidInputException(
          "%s no longer has the state after batch %d; choose a later batch, or restore the folder"
              .formatted(shown, batchId));
    } catch (IOException e) {
      throw failure("cannot read", e);
    } finally {
      latest = null; // The next call reads the folder again.
    }
  }

  /** Returns a number that differs from batch to batch, and that a rollback takes back. */
  public long position() {
    return history.size() < MAX_HISTORY
        ? history.size()
        : MAX_HISTORY + history.get(MAX_HISTORY - 1).id();
  }

  /** A rename may take effect although it reports an error. */
  private boolean isPublished(Version version) {
    try {
      return writer.equals(files.read(version.number(), null).writer());
    } catch (IOException e) {
      return false;
    }
  }

  /** Records a stream's position where the history does not show it, as for an empty batch. */
  public void recordPassed(long id) {
    try {
      files.recordEmpty(id);
    } catch (IOException | FSError e) {
      throw failure("cannot save to", e);
    }
  }

  /** Returns the ID that {@link #recordPassed} got last, or −1. */
  public long latestPassed() {
    try {
      return files.latestEmpty();
    } catch (IOException e) {
      throw failure("cannot read", e);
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
    return new InvalidInputException(what + " " + shown + ": " + reason(cause));
  }

  private static String reason(Throwable cause) {
    return UrlPasswords.hidden(InvalidInputException.firstLine(cause));
  }

  public KeptRows kept() {
    return kept;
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
