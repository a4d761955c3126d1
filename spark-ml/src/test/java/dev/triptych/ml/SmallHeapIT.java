package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import org.apache.spark.ml.functions;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Fits that once exhausted a heap. Half of Spark's default heap keeps them quick. */
@Timeout(300)
@Tag("cluster")
class SmallHeapIT {
  private static void run(Class<?> main) throws Exception {
    try (JavaProcess driver =
        JavaProcess.of("driver", main.getName()).jvmOptions("-Xmx512m").start()) {
      assertThat(driver.awaitExit(Duration.ofMinutes(4))).as(driver.output()).isZero();
    }
  }

  @Test
  @Tag("extended")
  void aTinyRidgeFitsFarFewerRowsThanFeatures() throws Exception {
    run(TinyRidge.class);
  }

  @Test
  void itemFactorsThatLackRoomAreRefused() throws Exception {
    run(OneBusyUser.class);
  }

  static final class TinyRidge {
    private TinyRidge() {}

    public static void main(String[] args) {
      Dataset<Row> rows =
          SparkSessions.local()
              .range(0, 40, 1, 4)
              .selectExpr(
                  "transform(sequence(1, 2200), k -> xxhash64(id, k) / 5e18) AS x",
                  "xxhash64(id, -1) / 5e18 AS label")
              .withColumn("features", functions.array_to_vector(new Column("x")));

      assertThat(
              new LinearRegression().setRegParam(1e-7).fit(rows).summary().rootMeanSquaredError())
          .isLessThan(1e-6);
    }
  }

  static final class OneBusyUser {
    private OneBusyUser() {}

    public static void main(String[] args) {
      Dataset<Row> ratings =
          SparkSessions.local()
              .range(0, 370_000, 1, 2)
              .selectExpr(
                  "if(id < 350000, 0, id % 499) AS user",
                  "id % 350000 AS item", "1 + id % 4 AS rating");

      for (String mode : new String[] {"async", "gossip"}) {
        assertThatThrownBy(() -> new ALS().setMode(mode).setNonnegative(true).fit(ratings))
            .hasMessageContainingAll("350,000 items", "spark.driver.memory");
      }
    }
  }
}
