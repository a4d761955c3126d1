package dev.triptych.spark.read;

import java.util.Locale;
import org.apache.commons.lang3.StringUtils;
import org.apache.spark.TaskContext;
import org.apache.spark.rdd.InputFileBlockHolder;
import org.apache.spark.unsafe.types.UTF8String;

/** Tracks which record of which input split a Spark task is reading. Not thread-safe. */
public final class RecordCursor {
  private final boolean readsFiles;
  private UTF8String file = UTF8String.EMPTY_UTF8;
  private long start = -1;
  private String split = "";
  private long record;

  /** If the task does not scan files, its partition counts as one split. */
  public RecordCursor(boolean readsFiles) {
    this.readsFiles = readsFiles;
  }

  /** Moves to the record that was just read. Returns whether it starts a split. */
  public boolean advance() {
    UTF8String nowFile = readsFiles ? InputFileBlockHolder.getInputFilePath() : file;
    long nowStart =
        readsFiles ? InputFileBlockHolder.getStartOffset() : TaskContext.getPartitionId();
    if (nowStart == start && nowFile.equals(file)) {
      record++;
      return false;
    }
    file = nowFile;
    start = nowStart;
    split = String.format(Locale.ROOT, "%s %019d", file, start);
    record = 0;
    return true;
  }

  /** Returns a key of the current split. Keys sort by file, then by offset. */
  public String split() {
    return split;
  }

  /** Returns the index of the current record within its split. */
  public long record() {
    return record;
  }

  /** Returns the URI of the file of a split, or an empty string. */
  public static String fileOf(String split) {
    return StringUtils.substringBeforeLast(split, " ");
  }

  String file() {
    return file.toString();
  }

  boolean isFirstSplit() {
    return start == 0;
  }
}
