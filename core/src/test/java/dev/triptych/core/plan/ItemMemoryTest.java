package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.ItemMemory;
import dev.triptych.core.family.ratings.RatingLoss;
import org.junit.jupiter.api.Test;

class ItemMemoryTest {
  private static final Resources LOCAL = Machines.single(true, true, 2, 1L << 30);

  private static int notCounted() {
    return fail("the ratings were shuffled");
  }

  private static ItemMemory async(int numItems, Resources resources) {
    ItemFactors model = new ItemFactors(RatingLoss.ofMllib(false, 0, 0.1), numItems, 10, 1);
    return new ItemMemory(Method.Family.SERVER, model, true, 2, resources);
  }

  @Test
  void onlyAModelNearTheLimitDependsOnTheBusiestUser() {
    assertThatCode(() -> async(100_000, LOCAL).check(ItemMemoryTest::notCounted))
        .doesNotThrowAnyException();
    assertThatCode(() -> async(600_000, LOCAL).check(() -> 100)).doesNotThrowAnyException();
    assertThatThrownBy(() -> async(600_000, LOCAL).check(() -> 600_000))
        .hasMessageContaining("spark.driver.memory to 1240m");
    assertThatThrownBy(() -> async(10_000_000, LOCAL).check(ItemMemoryTest::notCounted))
        .hasMessageContaining("spark.driver.memory");
  }

  @Test
  void onAClusterTheRefusalNamesTheHeapThatIsTooSmall() {
    Resources cluster = Machines.cluster(false, false, 4, 8L << 30, 2, 2, 1L << 30, 1e9);

    assertThatThrownBy(() -> async(5_000_000, cluster).check(ItemMemoryTest::notCounted))
        .hasMessageContaining("spark.executor.memory");
  }
}
