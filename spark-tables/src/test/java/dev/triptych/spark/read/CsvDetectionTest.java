package dev.triptych.spark.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class CsvDetectionTest {
  /** A slash ends a line. */
  private static CsvHeader header(String lines) {
    String text = lines.replace('/', '\n');
    return CsvHeader.detect(
        "f",
        CsvDialect.detect("f", text, null).parse("f", text, 100),
        ReadOptions.DETECT,
        List.of("label"),
        new InputNotes());
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "=>",
      textBlock =
          """
      y,a,b/1,2,3/0,4,5 => 1 => 3
      1,2.5,3/0,4,5 => 0 => 3
      1,?,3/0,4,5/1,2,2 => 0 => 3
      x,,,/y,1,2,3/z,4,5,6 => 0 => 4
      1,2.5,red/0,4,blue/1,1,red => 0 => 3
      0,1,2/1,0.5,3/0,1.5,2 => 1 => 3
      0,1,2/1,0,3/0,1,1 => 0 => 3
      y,2019,2020/1,0.5,3/0,1.5,2 => 1 => 3
      0,5;1,5/2,5;3,5 => 0 => 2
      a|b,1,5/c|d,3,4/a|b,1,1 => 0 => 3
      7::106::2/8::107::5 => 0 => 3
      sep=;/y;a/1;2/0;3 => 2 => 2
      Report,,/,,/y,a,b/1,2,3/0,4,5 => 3 => 3
      y a/1 0 5/2 1 6 => 1 => 3
      2.5  4  900\t"a b"/1.5  6  1800\t"c"/2  4  1000\t"c" => 0 => 4
      y n w name/2.5 4 900\t"a b"/1.5 6 1800\t"c"/2 4 1000\t"c" => 1 => 4
      1\ttown 2/0\ttown 3/1\ttown 2 => 0 => 2
      p,x/e,x/p,b/e,b => 0 => 2
      class,cap/e,x/p,b/e,b/e,x/p,x => 1 => 2
      """)
  void findsWhereTheDataStartsAndHowWideItIs(String lines, int numRowsAbove, int width) {
    assertThat(header(lines))
        .extracting(CsvHeader::numRows, CsvHeader::width)
        .containsExactly(numRowsAbove, width);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a,b/c,d/e,f", "1,oops,7.5,2/0,1,2,3/1,4,5,6"})
  void anAmbiguousFirstRowNamesTheOption(String lines) {
    assertThatThrownBy(() -> header(lines)).hasMessageContainingAll("row 1", "--header");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "1.5|1.5|NaN",
        "1,5|NaN|1.5",
        "1,234|1234|1.234",
        "0,234|NaN|0.234",
        "1.234,5|NaN|1234.5",
        "1,234.5|1234.5|NaN",
        "−2e1|-20|-20",
        "TRUE|1|1",
        "1d|NaN|NaN"
      })
  void parsesNumbersWithEitherMark(String text, Double point, Double comma) {
    assertThat(List.of(DecimalMark.POINT.parse(text), DecimalMark.COMMA.parse(text)))
        .containsExactly(point, comma);
  }
}
