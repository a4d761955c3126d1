package dev.triptych.spark.cluster;

import dev.triptych.spark.rdd.Placement;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.spark.SparkContext;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.HealthTracker;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.ExecutorData;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The task slots of executors that have the default resource profile and are neither
 * decommissioning nor excluded. Read from the scheduler, because the status tracker lags behind.
 *
 * @param executors their locations by ID; none in local mode
 * @param full the IDs of those without a free slot
 */
record SlotCount(int total, int free, Map<String, String> executors, Set<String> full) {
  static SlotCount of(SparkContext spark) {
    ResourceProfile profile = spark.resourceProfileManager().defaultResourceProfile();
    TaskSchedulerImpl scheduler = (TaskSchedulerImpl) spark.taskScheduler();
    // Spark takes the scheduler's lock before the backend's.
    synchronized (scheduler) {
      Map<String, Object> running =
          new HashMap<>(CollectionConverters.asJava(scheduler.runningTasksByExecutors()));
      Map<String, String> executors = new TreeMap<>();
      Set<String> full = new HashSet<>();
      int total = spark.maxNumConcurrentTasks(profile);
      if (spark.schedulerBackend() instanceof CoarseGrainedSchedulerBackend backend) {
        Map<String, ExecutorData> usable = activeExecutors(backend, profile);
        long activeCores = cores(usable);
        // If all are excluded, a submitted job makes Spark replace one or report the failure.
        if (!usable.entrySet().stream().allMatch(each -> isExcluded(scheduler, each))) {
          usable.entrySet().removeIf(each -> isExcluded(scheduler, each));
          total = (int) (total * cores(usable) / activeCores);
        }
        running.keySet().retainAll(usable.keySet());
        long usableCores = cores(usable);
        for (Map.Entry<String, ExecutorData> each : usable.entrySet()) {
          String id = each.getKey();
          executors.put(id, Placement.location(each.getValue().executorHost(), id));
          long slots = (long) total * each.getValue().totalCores() / usableCores;
          if ((Integer) running.getOrDefault(id, 0) >= Math.max(1, slots)) {
            full.add(id);
          }
        }
      }
      int busy = running.values().stream().mapToInt(tasks -> (Integer) tasks).sum();
      return new SlotCount(total, Math.max(0, total - busy), executors, full);
    }
  }

  /** Returns the executors that {@code maxNumConcurrentTasks} counts. */
  private static Map<String, ExecutorData> activeExecutors(
      CoarseGrainedSchedulerBackend backend, ResourceProfile profile) {
    synchronized (backend) {
      Map<String, ExecutorData> all =
          new HashMap<>(
              CollectionConverters.asJava(
                  backend
                      .org$apache$spark$scheduler$cluster$CoarseGrainedSchedulerBackend$$executorDataMap()));
      all.keySet().removeIf(id -> !backend.isExecutorActive(id));
      all.values().removeIf(executor -> executor.resourceProfileId() != profile.id());
      return all;
    }
  }

  private static boolean isExcluded(
      TaskSchedulerImpl scheduler, Map.Entry<String, ExecutorData> executor) {
    if (scheduler.healthTrackerOpt().isEmpty()) {
      return false;
    }
    HealthTracker health = scheduler.healthTrackerOpt().get();
    return health.isExecutorExcluded(executor.getKey())
        || health.isNodeExcluded(executor.getValue().executorHost());
  }

  private static long cores(Map<String, ExecutorData> executors) {
    return executors.values().stream().mapToLong(ExecutorData::totalCores).sum();
  }
}
