package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.triptych.core.InvalidInputException;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.security.PrivilegedAction;
import java.time.Duration;
import java.util.List;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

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
