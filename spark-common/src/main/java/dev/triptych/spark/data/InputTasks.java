package dev.triptych.spark.data;

import dev.triptych.core.training.Decision;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.Dependency;
import org.apache.spark.NarrowDependency;
import org.apache.spark.Partition;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.plans.logical.Filter;
import org.apache.spark.sql.catalyst.plans.logical.LogicalPlan;
import org.apache.spark.sql.catalyst.plans.logical.Project;
import org.apache.spark.sql.execution.datasources.FilePartition;
import org.apache.spark.sql.execution.datasources.LogicalRelation;
import org.apache.spark.sql.execution.datasources.PartitionedFile;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/** Divides the rows of a table into the tasks that read them. */
final class InputTasks {
  private static final BigInteger SMALL_TABLE_BYTES = BigInteger.valueOf(16L << 20);
  private static final int TASKS_PER_CORE = 4;

  private InputTasks() {}

  /**
   * Merges tiny tasks. On a cluster, large input keeps its partitions: pending tasks make dynamic
   * allocation scale up.
   *
   * @param balancesLoad whether each core should get several tasks, so that a slow executor takes
   *     fewer. Sums over the rows then depend on timing in their last bits
   */
  static JavaRDD<InternalRow> of(
      Dataset<Row> table, JavaRDD<InternalRow> rows, boolean balancesLoad) {
    int cores = rows.context().defaultParallelism();
    boolean isLocal = rows.context().isLocal();
    LogicalPlan plan = table.queryExecution().optimizedPlan();
    JavaRDD<InternalRow> small =
        balancesLoad && !isLocal ? byFile(table, rows, TASKS_PER_CORE * cores) : null;
    if (small != null) {
      return small;
    } else if (rows.getNumPartitions() <= cores) {
      return rows;
    } else if (plan.stats().sizeInBytes().bigInteger().compareTo(SMALL_TABLE_BYTES) < 0
        && !rows.context().conf().getBoolean("spark.dynamicAllocation.enabled", false)) {
      return rows.coalesce(cores);
    }
    return isLocal ? rows.coalesce(TASKS_PER_CORE * cores) : rows;
  }

  /** Returns the plan's line for input that a cluster has read in several tasks per core. */
  static List<Decision> lines(JavaRDD<?> read) {
    int numTasks = read.getNumPartitions();
    return read.context().isLocal() || numTasks <= read.context().defaultParallelism()
        ? List.of()
        : List.of(
            new Decision("Reading", numTasks + " tasks", "a slow executor takes fewer of them"));
  }

  /** Returns the same rows in up to so many tasks, or null unless they come straight from files. */
  static @Nullable JavaRDD<InternalRow> byFile(
      Dataset<Row> table, JavaRDD<InternalRow> rows, int numTasks) {
    LogicalPlan plan = table.queryExecution().optimizedPlan();
    return plan.deterministic()
            && treatsRowsSeparately(plan)
            && Arrays.stream(rows.rdd().partitions()).allMatch(FilePartition.class::isInstance)
        ? new FileTasks(rows.rdd(), split(rows.rdd(), numTasks)).toJavaRDD()
        : null;
  }

  /** Other plans, such as that of {@code randomSplit}, give other rows in other partitions. */
  private static boolean treatsRowsSeparately(LogicalPlan plan) {
    return plan instanceof LogicalRelation
        || ((plan instanceof Project || plan instanceof Filter)
            && treatsRowsSeparately(plan.children().head()));
  }

  /** Divides the files of each partition, in their order, into up to so many tasks in all. */
  private static List<Part> split(RDD<?> scan, int numTasks) {
    List<Part> parts = new ArrayList<>();
    for (Partition partition : scan.partitions()) {
      List<PartitionedFile> files = List.of(((FilePartition) partition).files());
      int count = Math.max(1, numTasks / scan.getNumPartitions());
      for (List<PartitionedFile> some :
          ListUtils.partition(files, (files.size() - 1) / count + 1)) {
        parts.add(
            new Part(
                parts.size(),
                new FilePartition(partition.index(), some.toArray(PartitionedFile[]::new))));
      }
    }
    return parts;
  }

  private record Part(int index, FilePartition files) implements Partition {}

  /** Runs a scan on parts of its partitions. */
  private static final class FileTasks extends RDD<InternalRow> {
    private static final long serialVersionUID = 1L;

    private final RDD<InternalRow> scan;
    private final transient List<Part> parts;

    FileTasks(RDD<InternalRow> scan, List<Part> parts) {
      super(
          scan.context(),
          CollectionConverters.asScala(List.<Dependency<?>>of(new Origin(scan, parts))).toSeq(),
          scan.elementClassTag());
      this.scan = scan;
      this.parts = parts;
    }

    @Override
    public Partition[] getPartitions() {
      return parts.toArray(Partition[]::new);
    }

    @Override
    public scala.collection.Iterator<InternalRow> compute(Partition split, TaskContext task) {
      return scan.iterator(((Part) split).files(), task);
    }
  }

  private static final class Origin extends NarrowDependency<InternalRow> {
    private static final long serialVersionUID = 1L;

    private final transient List<Part> parts;

    Origin(RDD<InternalRow> scan, List<Part> parts) {
      super(scan);
      this.parts = parts;
    }

    @Override
    public Seq<Object> getParents(int part) {
      return CollectionConverters.asScala(List.<Object>of(parts.get(part).files().index())).toSeq();
    }
  }
}
