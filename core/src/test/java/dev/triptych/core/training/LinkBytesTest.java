package dev.triptych.core.training;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class LinkBytesTest {
  @Test
  void theBusiestLinkIsOneDirectionOfOneHost() {
    LinkBytes first = new LinkBytes();
    first.add("a", "b", 30);
    first.add("b", "a", 5);
    LinkBytes second = new LinkBytes();
    second.add("driver", "b", 20);
    second.add("b", "b", 100);
    first.addAll(second);

    assertThat(first.counters("driver"))
        .isEqualTo(Map.of(LinkBytes.TOTAL, 155L, LinkBytes.BUSIEST, 50L, LinkBytes.DRIVER, 20L));
  }

  @Test
  void processesOfOneHostUseNoLink() {
    LinkBytes bytes = new LinkBytes();
    bytes.add("a", "a", 7);

    assertThat(bytes.counters("a")).isEqualTo(Map.of(LinkBytes.TOTAL, 7L));
  }
}
