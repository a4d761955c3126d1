package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class HeapLimitTest {
  @Test
  void roundingDoesNotHideASmallShortfall() {
    double needed = (double) Runtime.getRuntime().maxMemory() + 1;

    assertThatThrownBy(() -> HeapLimit.check("the model", 10, needed))
        .hasMessageContaining("GiB of driver memory, got")
        .message()
        .doesNotContainPattern("at least (\\S+) GiB of driver memory, got \\1 GiB");
  }
}
