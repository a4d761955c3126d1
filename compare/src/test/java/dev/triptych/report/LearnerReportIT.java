package dev.triptych.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.cli.CommandLineRun;
import dev.triptych.cli.LearnerFolders;
import dev.triptych.ml.history.LearnerFolder;
import dev.triptych.ml.history.Version.LearnedBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The page of learners in a browser. */
@Tag("slow")
class LearnerReportIT {
  private static final String LABEL = "<i>a</i>";
  private static final String OPTION =
      "return echarts.getInstanceByDom(document.querySelector('#chart-loss .plot')).getOption()";

  @TempDir Path folder;

  @Test
  void drawsFullHistoriesInTheirOrderAndLabelsAsText() throws IOException {
    Path out = folder.resolve("out");
    CommandLineRun.of("report", LABEL + "=" + learner(1), learner(2), "--out", out.toString());
    try (Browser browser = Browser.open(folder)) {
      browser.screen(390, 844);
      browser.load(out.resolve(ReportFiles.REPORT_HTML));
      assertThat(browser.console()).isEmpty();
      assertThat(browser.find("#headline").getText()).startsWith(LABEL + " has the lowest");
      assertThat(browser.findAll("main i")).isEmpty();
      assertThat(browser.findAll("#learners td.best")).hasSize(1);
      assertThat(browser.script(OPTION + ".xAxis[0].data[1]")).isEqualTo("9223372036854775806");
      assertThat(browser.number(OPTION + ".series[1].data.filter(y => y >= 2).length"))
          .isEqualTo(LearnerFolder.MAX_HISTORY - 1);
      assertThat(browser.number("return document.documentElement.scrollWidth")).isEqualTo(390);
    }
  }

  /** Returns a folder whose IDs descend and whose losses are just above {@code level}. */
  private String learner(int level) {
    Random random = new Random(level);
    LearnedBatch[] history = new LearnedBatch[LearnerFolder.MAX_HISTORY];
    Arrays.setAll(
        history,
        k ->
            LearnerFolders.batch(
                Long.MAX_VALUE - k, 100, k == 0 ? null : (Double) (level + random.nextDouble())));
    return LearnerFolders.write(folder.resolve("level" + level), "log loss", history);
  }
}
