package dev.triptych.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.triptych.cli.CommandLineRun;
import dev.triptych.testing.Sampled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the bounding boxes of all chart labels in a browser. Skipped without Chromium. */
@Timeout(180)
@Tag("slow")
class ChartLabelsIT {
  private static final String OVERLAPS =
      """
      return [...document.querySelectorAll('figure.chart')].flatMap(chart => {
        const texts = [...chart.querySelectorAll('svg text')].filter(text => text.textContent.trim());
        return texts.flatMap((one, i) => texts.slice(0, i).filter(other => {
          const a = one.getBoundingClientRect(), b = other.getBoundingClientRect();
          return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
        }).map(other => chart.id + ': ' + one.textContent + ' / ' + other.textContent));
      });
      """;

  @TempDir static Path folder;
  private static Browser browser;

  @BeforeAll
  static void writeReports() throws IOException {
    browser = Browser.open(folder);
    ReportFiles.write(
        folder.resolve("tie"),
        HandMade.file(
            null,
            0.0,
            HandMade.run("sync", 1, .02, .0003).settings(Map.of("aggregation", "tree")),
            HandMade.run("sync", .95, .02, .0003).settings(Map.of("aggregation", "all-reduce")),
            HandMade.run("async", 1, .02, .0003),
            HandMade.run("gossip", 1, .02, .0003)));
    // A simulation has the charts of a default comparison, at repeatable positions.
    CommandLineRun run =
        CommandLineRun.of(
            "simulate",
            "--no-calibrate",
            "--data=synthetic:clicklog,rows=4000,features=100",
            "--out=" + folder.resolve("default"));
    assertThat(run.status()).as(run.err()).isZero();
  }

  @AfterAll
  static void closeBrowser() {
    if (browser != null) {
      browser.close();
    }
  }

  @ParameterizedTest
  @CsvSource({"tie, 390", "tie, 1440", "default, 390", "default, 1440"})
  @Sampled({1, 4})
  void noLabelsOverlap(String report, int width) {
    browser.screen(width, 900);
    browser.load(folder.resolve(report).resolve(ReportFiles.REPORT_HTML));
    browser.script("return document.getElementById('more').open = true");
    String isDrawn =
        "return Object.values(triptych.charts).every(chart => chart.getWidth() === chart.getDom().clientWidth)";
    await().atMost(Duration.ofSeconds(20)).until(() -> browser.script(isDrawn).equals(true));

    assertThat(browser.find("#race").getText()).contains("sync all-reduce", "async", "gossip");
    assertThat((List<?>) browser.script(OVERLAPS)).isEmpty();
    assertThat(browser.number("return document.documentElement.scrollWidth"))
        .isLessThanOrEqualTo(width);
  }

  @ParameterizedTest
  @ValueSource(ints = {390, 1440})
  void wholeFitsAndArchitecturesHaveTheirOwnCharts(int width) throws IOException {
    ReportFiles.write(folder.resolve("fits"), ReportFiles.read(WholeFitsFileTest.SAVED));
    browser.screen(width, 900);
    browser.load(folder.resolve("fits").resolve(ReportFiles.REPORT_HTML));

    assertThat(browser.find("#fit-section").getText())
        .contains("Where the time goes", "Convergence of each fit", "680");
    assertThat(browser.find("#architecture-section").getText())
        .contains("Same optimizer")
        .doesNotContain("Best effort");
    assertThat((List<?>) browser.script(OVERLAPS.replace("figure.chart", "#fits figure")))
        .isEmpty();
    assertThat(browser.number("return document.documentElement.scrollWidth"))
        .isLessThanOrEqualTo(width);
  }

  @Test
  void fitsOfOtherRowsHaveAChartOfTheirOwn() throws IOException {
    String json =
        Files.readString(WholeFitsFileTest.SAVED)
            .replaceFirst("(\"round\" : 1,[^}]*?\"share\" : )1.0", "$10.5");
    ReportFiles.write(folder.resolve("rows"), RunsJson.read("rows", json));
    browser.load(folder.resolve("rows").resolve(ReportFiles.REPORT_HTML));

    assertThat(browser.find("#fit-section").getText())
        .contains("Convergence of sync", "Convergence of async and gossip", "cannot be compared");
  }

  @Test
  void aLongSeedKeepsAllItsDigits() throws IOException {
    String seed = "-4375568630811021937";
    String json =
        Files.readString(WholeFitsFileTest.SAVED)
            .replaceAll("\"seed\" : \\d+", "\"seed\" : " + seed)
            .replaceAll("\"seed\" : \"\\d+\",", "");
    ReportFiles.write(folder.resolve("seeds"), RunsJson.read("seeds", json));
    browser.load(folder.resolve("seeds").resolve(ReportFiles.REPORT_HTML));

    browser.script(
        "document.querySelectorAll('details').forEach((each) => each.open = true); return true");

    await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> browser.find("main").getText().contains(seed));
    assertThat(browser.find("main").getText()).doesNotContain("-4375568630811022000");
  }
}
