package dev.triptych.spark.checkpoint;

import java.io.Serializable;

/** A checkpoint part written by a task and not yet committed. Not a record, because of Kryo. */
public final class StagedPart implements Serializable {
  private static final long serialVersionUID = 1L;

  final int index;
  final String fileName;
  final long bytes;
  final long checksum;

  StagedPart(int index, String fileName, Manifest.Part contents) {
    this.index = index;
    this.fileName = fileName;
    this.bytes = contents.bytes();
    this.checksum = contents.checksum();
  }
}
