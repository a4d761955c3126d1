package dev.triptych.core.incremental;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FeatureRowsTest {
  /** Returns random rows, which also replace those in the map. Keys collide in their low bits. */
  private static FeatureRows draw(int count, int length, Random random, Map<Long, double[]> all) {
    FeatureRows rows = new FeatureRows();
    LongStream keys = random.longs(count, 0, count).map(key -> key << (key % 2 * 32)).distinct();
    for (long key : (count % 2 == 0 ? keys.sorted() : keys).toArray()) {
      all.put(key, random.doubles(length).toArray());
      rows.append(key, all.get(key), 0, length);
    }
    return rows;
  }

  @ParameterizedTest
  @CsvSource({"1, 7", "5000, 7", "5001, 7", "700, 55", "9, 9000"})
  void laterRowsReplaceEarlierOnesInMemoryAndInAFile(int count, int length) throws IOException {
    Random random = new Random(count);
    Map<Long, double[]> expected = new HashMap<>();
    FeatureRows earlier = draw(count, length, random, expected);
    FeatureRows later = draw(count, length, random, expected);
    expected.put(FeatureRows.COUPLING, new double[] {1, 2, 3});
    earlier.append(FeatureRows.COUPLING, new double[] {0, 1, 2, 3}, 1, 3);

    ByteArrayOutputStream file = new ByteArrayOutputStream();
    later.writeTo(new StateWriter(file), earlier);
    earlier.putAll(later);
    FeatureRows saved =
        FeatureRows.read(new StateReader(new ByteArrayInputStream(file.toByteArray())));

    for (FeatureRows rows : List.of(earlier, saved)) {
      assertThat(rows.size()).isEqualTo(expected.size());
      assertThat(rows.keys()).isSorted().hasSize(expected.size() - 1);
      expected.forEach((key, row) -> assertThat(rows.get(key)).isEqualTo(row));
      assertThat(rows.get(Long.MAX_VALUE)).isNull();
    }
  }
}
