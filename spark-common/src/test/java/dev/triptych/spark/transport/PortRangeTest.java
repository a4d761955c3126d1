package dev.triptych.spark.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import java.net.BindException;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PortRangeTest {
  private final SparkConf conf = new SparkConf(false);

  @Test
  void theDefaultIsAnyFreePort() {
    assertThat(ports(PortRange.ofDriver(conf))).containsExactly(0);
    assertThat(ports(PortRange.ofExecutors(conf))).containsExactly(0);
  }

  @Test
  void theDriverSharesTheExecutorsRangeUnlessItHasItsOwn() {
    conf.set("spark.triptych.port", "7100");
    assertThat(ports(PortRange.ofDriver(conf))).hasSize(17).startsWith(7100).endsWith(7116);

    conf.set("spark.triptych.driver.port", "7200").set("spark.port.maxRetries", "1");
    assertThat(ports(PortRange.ofDriver(conf))).containsExactly(7200, 7201);
    assertThat(ports(PortRange.ofExecutors(conf))).containsExactly(7100, 7101);
  }

  @Test
  void theRangeEndsAtTheLargestPort() {
    conf.set("spark.triptych.port", "65534").set("spark.port.maxRetries", "2147483647");

    assertThat(ports(PortRange.ofExecutors(conf))).containsExactly(65_534, 65_535);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "80", "-1", "65536", "7100-7116", "99999999999"})
  void theDriverRejectsABadPortOfTheExecutors(String port) {
    conf.set("spark.triptych.port", port).set("spark.triptych.driver.port", "7200");

    assertThatThrownBy(() -> PortRange.ofDriver(conf))
        .isInstanceOf(InvalidInputException.class)
        .hasMessage(
            "spark.triptych.port: expected a port from 1024 to 65535, or 0 for any free port, got \"%s\"",
            port);
  }

  @Test
  void aNegativeNumberOfRetriesIsRejected() {
    conf.set("spark.triptych.port", "7100").set("spark.port.maxRetries", "-1");

    assertThatThrownBy(() -> PortRange.ofDriver(conf))
        .isInstanceOf(InvalidInputException.class)
        .hasMessage("spark.port.maxRetries: expected an integer of at least 0, got \"-1\"");
  }

  /** Returns the ports that are tried when none is free. */
  private static List<Integer> ports(PortRange range) {
    List<Integer> tried = new ArrayList<>();
    PortRange.Binder<Void> inUse =
        port -> {
          tried.add(port);
          throw new BindException("Address already in use");
        };
    assertThatThrownBy(() -> range.bind("server", "host", inUse))
        .isInstanceOf(InvalidInputException.class);
    return tried;
  }
}
