package dev.triptych.core.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

class IdMapPropertyTest {
  @Provide
  Arbitrary<List<String>> texts() {
    return Arbitraries.oneOf(
            Arbitraries.longs().map(String::valueOf),
            Arbitraries.strings().withChars("-019é").ofMaxLength(3),
            Arbitraries.of("9223372036854775808", "-9223372036854775809", "9999999999999999999"))
        .list()
        .ofMaxSize(200);
  }

  private static IdMap counted(List<String> texts) {
    IdMap map = new IdMap(0);
    for (String text : texts) {
      int position = map.add(new Id().setText(0, text.getBytes(UTF_8)));
      map.setNumber(position, map.numberAt(position) + 1);
    }
    return map;
  }

  private static List<String> keys(IdMap map) {
    return IntStream.range(0, map.size())
        .mapToObj(k -> new String(map.keyAt(k, new Id()).toText(), UTF_8))
        .toList();
  }

  @Property(tries = 200, seed = "1")
  void countsLikeAMapOfStrings(@ForAll("texts") List<String> texts) {
    Map<String, Long> expected = new HashMap<>();
    texts.forEach(text -> expected.merge(text, 2L, Long::sum));
    IdMap map = counted(texts);

    map.addAll(counted(texts));

    List<String> keys = keys(map);
    assertThat(keys).containsExactlyInAnyOrderElementsOf(expected.keySet());
    expected.forEach(
        (text, count) -> assertThat(map.numberAt(keys.indexOf(text))).isEqualTo(count));
  }

  @Property(tries = 100, seed = "4")
  void manyKeysAreFoundLikeSingleOnes(@ForAll("texts") List<String> texts) {
    IdMap all = counted(texts);
    IdMap some = counted(texts.subList(texts.size() / 2, texts.size()));

    assertThat(some.findAll(all))
        .containsExactly(keys(all).stream().mapToInt(keys(some)::indexOf).toArray());
  }

  @Property(tries = 100, seed = "2")
  void theOrderDependsNeitherOnInsertionNorOnBuckets(@ForAll("texts") List<String> texts) {
    List<String> reversed = new ArrayList<>(texts);
    Collections.reverse(reversed);
    IdMap map = counted(reversed);

    List<String> byBucket =
        Arrays.stream(map.buckets(3))
            .flatMap(some -> keys(map.pick(some).sorted(1)).stream())
            .toList();

    assertThat(byBucket).isEqualTo(keys(counted(texts).sorted(1)));
  }

  @Property(tries = 100, seed = "3")
  void anIntegerEqualsItsTextInItsOwnColumn(@ForAll long integer) {
    IdMap map = counted(List.of(String.valueOf(integer)));

    assertThat(map.find(new Id().setInteger(0, integer))).isZero();
    assertThat(map.find(new Id().setInteger(1, integer))).isNegative();
  }

  @Example
  void textsWithTheSameHashStayApart() {
    Id first = new Id().setText(0, "a".getBytes(UTF_8));
    Id second = new Id().setText(0, "b".getBytes(UTF_8));
    second.value = first.value;
    IdMap map = new IdMap(0);

    assertThat(List.of(map.add(second), map.add(first), map.find(second))).containsExactly(0, 1, 0);
    assertThat(keys(map.sorted(1))).containsExactly("a", "b");
  }
}
