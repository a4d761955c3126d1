package dev.triptych.gossip.train;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.URI;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.spark.TaskContext;

/**
 * A local file system that counts accesses by tasks, and hides paths containing "driver-only" from
 * them.
 */
public final class ObservedFileSystem extends RawLocalFileSystem {
  static final AtomicInteger TASK_WRITES = new AtomicInteger();
  static final AtomicInteger TASK_READS = new AtomicInteger();

  @Override
  public URI getUri() {
    return URI.create("observed:///");
  }

  @Override
  public FileStatus getFileStatus(Path path) throws IOException {
    if (TaskContext.get() != null && path.toString().contains("driver-only")) {
      throw new FileNotFoundException(path.toString());
    }
    return super.getFileStatus(path);
  }

  @Override
  public FSDataOutputStream create(Path path, boolean overwrite) throws IOException {
    TASK_WRITES.addAndGet(TaskContext.get() == null ? 0 : 1);
    return super.create(path, overwrite);
  }

  @Override
  public FSDataInputStream open(Path path) throws IOException {
    TASK_READS.addAndGet(TaskContext.get() == null ? 0 : 1);
    return super.open(path);
  }
}
