package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.testing.ProblemLog;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.security.PrivilegedAction;
import java.time.Duration;
import java.util.List;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.api.java.function.VoidFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

@Timeout(120)
@Tag("slow")
class TimeBudgetIT {
  private final TimeBudget budget = new TimeBudget(null);
  private final JavaSparkContext spark = SparkSessions.localContext();

  /** Threads inherit the user on Java 17, but not on Java 25. */
  @Test
  void workRunsAsTheCallingUser() throws IOException {
    UserGroupInformation proxy =
        UserGroupInformation.createProxyUser("analyst", UserGroupInformation.getLoginUser());
    PrivilegedAction<String> whoWorks =
        () -> budget.within(60, spark.sc(), UserGroupInformation::getCurrentUser).getUserName();

    assertThat(proxy.doAs(whoWorks)).isEqualTo("analyst");
  }

  @Test
  void expiredWorkLosesItsSparkJobs() {
    JavaRDD<Integer> endless =
        spark
            .parallelize(List.of(1, 2), 2)
            .map(
                x -> {
                  Thread.sleep(600_000);
                  return x;
                });

    assertThatThrownBy(() -> budget.within(1, spark.sc(), endless::count))
        .isInstanceOf(TimeBudget.Expired.class);

    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> spark.statusTracker().getActiveJobIds().length == 0);
    assertThat(
            budget.<Long>within(60, spark.sc(), () -> spark.parallelize(List.of(1, 2), 2).count()))
        .isEqualTo(2);
  }

  @Test
  void onlyTheErrorsOfCancelledTasksAreHidden() {
    JavaRDD<Long> sleeps = spark.parallelize(List.of(600_000L), 1);
    VoidFunction<Long> task =
        millis -> {
          try {
            Thread.sleep(millis);
          } finally {
            LoggerFactory.getLogger(TimeBudgetIT.class).error("slept for {}", millis);
          }
        };
    sleeps.count();

    try (ProblemLog log = new ProblemLog()) {
      assertThatThrownBy(
              () ->
                  budget.within(
                      2,
                      spark.sc(),
                      () -> {
                        sleeps.foreach(task);
                        return true;
                      }))
          .isInstanceOf(TimeBudget.Expired.class);
      TaskSlots.awaitFree(spark.sc(), 4, Duration.ofSeconds(60));
      spark.parallelize(List.of(0L), 1).foreach(task);

      assertThat(log.lines()).containsExactly("ERROR slept for 0");
    }
  }

  @Test
  void badInputStaysBadInput() {
    InvalidInputException failure = new InvalidInputException("line 3");

    assertThatThrownBy(
            () ->
                budget.within(
                    60,
                    spark.sc(),
                    () -> {
                      throw failure;
                    }))
        .isSameAs(failure);
  }
}
