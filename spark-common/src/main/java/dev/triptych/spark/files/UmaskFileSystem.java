package dev.triptych.spark.files;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.LocalFileSystem;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.hadoop.fs.permission.FsPermission;

/**
 * Hadoop's local file system with the driver's umask, also in tasks. Hadoop's own ignores the
 * process's umask, and its setting for one would also change the permissions on HDFS.
 */
final class UmaskFileSystem extends LocalFileSystem {
  private static final String IMPLEMENTATION = "fs.file.impl";
  private static final String DRIVER_UMASK = "triptych.umask";
  // S3A buffers uploads in local files, and by default looks for classes only beside its own.
  private static final String S3A_ISOLATION = "fs.s3a.classloader.isolation";
  private static final int USUAL_UMASK = FsPermission.DEFAULT_UMASK;

  UmaskFileSystem() {
    super(new Raw());
  }

  /** Returns the Hadoop settings that select this class, or none if the user has chosen one. */
  static Map<String, String> settings(Configuration hadoop) {
    if (hadoop.get(IMPLEMENTATION) != null) {
      return Map.of();
    }
    return Map.of(
        IMPLEMENTATION,
        UmaskFileSystem.class.getName(),
        IMPLEMENTATION + ".disable.cache",
        "true",
        S3A_ISOLATION,
        "false",
        DRIVER_UMASK,
        Integer.toString(ThisProcess.UMASK));
  }

  @Override
  public void initialize(URI name, Configuration hadoop) throws IOException {
    int driver = hadoop.getInt(DRIVER_UMASK, USUAL_UMASK);
    int configured = FsPermission.getUMask(hadoop).toShort();
    // A mask that somebody chose replaces the usual one. Two chosen masks both apply.
    int umask =
        configured == USUAL_UMASK
            ? driver
            : driver == USUAL_UMASK ? configured : driver | configured;
    Configuration own = new Configuration(hadoop);
    FsPermission.setUMask(own, new FsPermission((short) umask));
    super.initialize(name, own);
  }

  /** Hadoop deletes files at exit only for the instances that it caches. */
  private static final class Raw extends RawLocalFileSystem {
    @Override
    public boolean deleteOnExit(org.apache.hadoop.fs.Path path) throws IOException {
      return getLocal(new Configuration()).deleteOnExit(path);
    }
  }

  private static final class ThisProcess {
    static final int UMASK = probe();

    /** Java has no call for the umask, so this sees which permissions a new folder is denied. */
    private static int probe() {
      try {
        Path folder =
            Files.createTempDirectory(
                "triptych-umask",
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxrwxrwx")));
        String granted = PosixFilePermissions.toString(Files.getPosixFilePermissions(folder));
        Files.delete(folder);
        return 0777 & ~FsPermission.valueOf("d" + granted).toShort();
      } catch (IOException | UnsupportedOperationException e) {
        return USUAL_UMASK; // Windows has none.
      }
    }
  }
}
