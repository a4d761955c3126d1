package dev.triptych.report;

import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.triptych.core.training.Decision;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.Keys;

/** Plans and phases as a browser shows them. Skipped without Chromium. */
@Timeout(180)
@Tag("slow")
class PlanPageIT {
  private static final String MARKUP = "</script><b>" + "x".repeat(200) + "</b> 1e-4";

  @TempDir static Path folder;
  private static Browser browser;

  @BeforeAll
  static void openBrowser() throws IOException {
    browser = Browser.open(folder);
  }

  @AfterAll
  static void closeBrowser() {
    if (browser != null) {
      browser.close();
    }
  }

  private static HandMade sync() {
    return run("sync", 1, .1, .02, .005, .001)
        .phases("warm-start", "warm-start", "main", "main")
        .plan(new Decision("Mode", "sync", "the default"), new Decision("Data", MARKUP, MARKUP));
  }

  private static HandMade async() {
    return run("async", 1, .5, .2, .1, .002)
        .phases("main", "main", "main", "refinement")
        .plan(new Decision("Mode", "async", ""));
  }

  private static void open(int width, HandMade... runs) throws IOException {
    ReportFiles.write(folder, HandMade.file(null, 0.0, runs));
    browser.screen(width, 900);
    browser.load(folder.resolve(ReportFiles.REPORT_HTML));
  }

  @ParameterizedTest
  @ValueSource(ints = {390, 1440})
  void aSingleTrainingShowsItsPlanAsText(int width) throws IOException {
    open(width, sync());

    assertThat(browser.find("#plans").getText()).contains("Mode", "the default", MARKUP);
    assertThat(browser.findAll("#plans b")).isEmpty();
    assertThat(browser.number("return document.documentElement.scrollWidth"))
        .isLessThanOrEqualTo(width);
    assertThat(browser.accessibilityFaults()).isEmpty();
    assertThat(browser.console()).isEmpty();
  }

  @Test
  void aComparisonFoldsItsPlans() throws IOException {
    open(1440, sync(), async(), run("mllib", 1, .001));
    assertThat(browser.find("#plans").getText()).isEqualTo("Training plans");

    browser.find("#plans summary").click();

    assertThat(browser.findAll("#plans h3"))
        .extracting(title -> title.getText())
        .containsExactly("sync", "async");
  }

  @Test
  void aFileWithoutPlansShowsNeitherPlansNorPhases() throws IOException {
    open(1440, run("sync", 1, .001));

    assertThat(browser.find("#plans").isDisplayed()).isFalse();
    assertThat(browser.findAll(".kinds .phase")).isEmpty();
  }

  @Test
  void chartsHighlightPhasesAndTooltipsNameThem() throws IOException {
    open(1440, sync(), async());
    browser.find("#more > summary").click();

    for (String chart : List.of("race0", "objective", "gap")) {
      String highlights =
          "return triptych.charts[arguments[0]].getOption().series.slice(2)"
              + ".map(line => line.name + ' ' + line.data.map(([x]) => x).filter(Number.isInteger)).join('; ')";
      assertThat(browser.script(highlights, chart)).isEqualTo("warm start 0,1,2; refinement 3,4");
      assertThat(browser.find("#chart-" + chart + " .kinds").getText())
          .isEqualTo("warm start or refinement");
    }
    browser.hover(browser.find("#chart-race0 .plot"), -300, 0);
    awaitText("#chart-race0 .plot", "10% (warm start)");
    browser.press(browser.find("#chart-objective .plot"), Keys.PAGE_UP);
    awaitText("#chart-objective .plot", "warm start phase", "main phase");
    browser.press(browser.find("#chart-objective .plot"), Keys.END);
    awaitText("#chart-objective .plot", "main phase", "refinement phase");
    assertThat(browser.console()).isEmpty();
  }

  private static void awaitText(String selector, String... parts) {
    await()
        .atMost(Duration.ofSeconds(10))
        .untilAsserted(() -> assertThat(browser.find(selector).getText()).contains(parts));
  }

  @ParameterizedTest
  @ValueSource(ints = {390, 1440})
  void theUnfoldedPageShowsWhoWaitsForAStraggler(int width) throws IOException {
    String slow = "worker 1: 5.0x";
    open(
        width,
        sync(),
        async(),
        sync().setting("stragglers", slow).timeline(1, 0, 3),
        async().setting("stragglers", slow).timeline(3, 1, 0));

    assertThat(browser.findAll("#waiting h3"))
        .extracting(title -> title.getText())
        .containsExactly("sync waited 75% of the time", "async waited 0% of the time");
    assertThat(browser.number("return document.documentElement.scrollWidth"))
        .isLessThanOrEqualTo(width);
    assertThat(browser.accessibilityFaults()).isEmpty();
    assertThat(browser.console()).isEmpty();
  }
}
