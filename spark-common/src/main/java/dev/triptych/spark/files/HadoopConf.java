package dev.triptych.spark.files;

import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.classic.SparkSession;
import scala.Option;

/**
 * The Hadoop configuration for the user's files. The context's own lacks what was set on the
 * session, such as credentials, and creates local files without regard to the umask.
 */
public final class HadoopConf {
  private HadoopConf() {}

  /** Returns that of this thread's session, as Spark's readers and writers use it. */
  public static Configuration of(SparkContext context) {
    Option<SparkSession> active = SparkSession.getActiveSession();
    Option<SparkSession> session = active.isDefined() ? active : SparkSession.getDefaultSession();
    return withUmask(
        session.isDefined() && session.get().sparkContext().equals(context)
            ? session.get().sessionState().newHadoopConf()
            : context.hadoopConfiguration());
  }

  /** Makes the session's own writers, such as those of Parquet and models, honor the umask. */
  public static void applyUmask(org.apache.spark.sql.SparkSession session) {
    umaskOptions(session).forEach(session.conf()::set);
  }

  /** Returns the options with which one writer honors the umask. */
  public static Map<String, String> umaskOptions(org.apache.spark.sql.SparkSession session) {
    return UmaskFileSystem.settings(session.sessionState().newHadoopConf());
  }

  /** Returns a copy with which local files get this process's umask, also in tasks. */
  public static Configuration withUmask(Configuration hadoop) {
    Configuration copy = new Configuration(hadoop);
    UmaskFileSystem.settings(hadoop).forEach(copy::set);
    if (copy.getClassByNameOrNull(UmaskFileSystem.class.getName()) == null) {
      // The jar was added after Spark had started.
      copy.setClassLoader(UmaskFileSystem.class.getClassLoader());
    }
    return copy;
  }
}
