package dev.triptych.spark.table;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpellingsTest {
  @ParameterizedTest
  @CsvSource({
    "Basic Plus Top, true",
    "High high Low low, true",
    "Yes yes YES No no, true",
    "McDonald MCDONALD iPhone, true",
    "AA Aa aa, false",
    "AABB AaBb aabb, false",
    "AABBCC AaBbCc aabbcc, false",
    "mW MW kW, false",
    "aB3x Zq9K 7hTp, false"
  })
  void caseIsAStyleInWordsButNotInSymbolsAndIds(String values, boolean isStyle) {
    assertThat(Spellings.ignoresCase(List.of(values.split(" ")))).isEqualTo(isStyle);
  }

  @Test
  void unicodeFormsAreOneValueInEitherCase() {
    assertThat(Spellings.folded("Cafe\u0301", false)).isEqualTo("Café");
    assertThat(Spellings.folded("CAFE\u0301", true)).isEqualTo("café");
  }
}
