package dev.triptych.spark.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkJobInfo;
import org.apache.spark.status.api.v1.StageData;
import org.apache.spark.status.api.v1.StageStatus;
import org.apache.spark.status.api.v1.TaskData;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** The stages of the jobs with one tag, as Spark's status store has them now. */
record JobActivity(SparkContext spark, List<StageData> stages) {
  private static final int MAX_NAMED = 5;

  static JobActivity of(SparkContext spark, String tag) {
    List<StageData> stages = new ArrayList<>();
    for (int job : spark.statusTracker().getJobIdsForTag(tag)) {
      Option<SparkJobInfo> info = spark.statusTracker().getJobInfo(job);
      for (int stage : info.isEmpty() ? new int[0] : info.get().stageIds()) {
        try {
          stages.add(spark.statusStore().lastStageAttempt(stage));
        } catch (NoSuchElementException e) {
          // The store has evicted this stage, or has not received it yet.
        }
      }
    }
    return new JobActivity(spark, stages);
  }

  /** Returns a number that changes when a task ends or, with each heartbeat, has read more. */
  long progress(TaskReads reads) {
    return stages.stream()
        .mapToLong(
            stage ->
                stage.numCompleteTasks() + stage.numFailedTasks() + reads.advances(stage.stageId()))
        .sum();
  }

  int numRunning() {
    return stages.stream().mapToInt(StageData::numActiveTasks).sum();
  }

  int numWaiting() {
    return stages.stream()
        .filter(stage -> stage.status() == StageStatus.ACTIVE)
        .mapToInt(stage -> stage.numTasks() - stage.numCompleteTasks() - stage.numActiveTasks())
        .map(waiting -> Math.max(0, waiting))
        .sum();
  }

  /** Names the first few running tasks with their executors and hosts. */
  List<String> runningTasks() {
    return stages.stream()
        .filter(stage -> stage.numActiveTasks() > 0)
        .flatMap(stage -> tasks(stage).stream())
        .filter(task -> task.status().equals("RUNNING"))
        .limit(MAX_NAMED)
        .map(task -> WatchedJob.name(task.partitionId(), task.executorId(), task.host()))
        .toList();
  }

  private List<TaskData> tasks(StageData stage) {
    return CollectionConverters.asJava(
        spark.statusStore().taskList(stage.stageId(), stage.attemptId(), Integer.MAX_VALUE));
  }
}
