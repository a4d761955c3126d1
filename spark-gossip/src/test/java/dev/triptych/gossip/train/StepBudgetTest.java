package dev.triptych.gossip.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.gossip.train.StepBudget.Grant;
import org.junit.jupiter.api.Test;

class StepBudgetTest {
  private final StepBudget budget = new StepBudget(2);

  @Test
  void fastNodesGetMoreAndAllTogetherExactlyTheLimit() {
    budget.extendTo(10);
    assertThat(budget.claim(0, 6)).isEqualTo(new Grant(6, 0, 6));
    assertThat(budget.claim(1, 1)).isEqualTo(new Grant(1, 0, 7));
    assertThat(budget.claim(0, 6)).isEqualTo(new Grant(3, 6, 10));
    assertThat(budget.claim(1, 1)).isEqualTo(new Grant(0, 1, 10));
    assertThat(budget.granted(0)).isEqualTo(9);
  }

  @Test
  void whatCannotBeIsRefused() {
    budget.extendTo(10);
    budget.claim(0, 4);
    assertThatThrownBy(() -> budget.extendTo(4)).hasMessageContaining("4 steps, of which 4");
  }
}
