package dev.triptych.spark.table;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.loss.Loss.LabelKind;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class SpellingsPropertyTest {
  private static final List<IntFunction<String>> STYLES =
      List.of(String::valueOf, k -> "0" + k, k -> "1." + k, k -> "4" + k + "00", k -> "c" + k);

  @Property(tries = 300, seed = "1")
  void renamedClassesAndIdsStayApart(
      @ForAll @Size(min = 2, max = 30) Set<@IntRange(max = 120) Integer> numbers,
      @ForAll @IntRange(max = 4) int style) {
    List<String> codes = numbers.stream().map(STYLES.get(style)::apply).toList();
    ClassLabels classes = ClassLabels.of("f", codes, LabelKind.CLASS, null, 1000, false);
    assertThat(codes.stream().map(classes::indexOf).map(classes.names()::get))
        .containsExactlyElementsOf(codes);
    assertThat(classes.names()).hasSizeLessThanOrEqualTo(2 * codes.size());

    List<String> ids = Spellings.categories(codes);
    assertThat(codes.stream().map(Spellings.of(ids)::apply))
        .containsExactlyInAnyOrderElementsOf(ids);
  }
}
