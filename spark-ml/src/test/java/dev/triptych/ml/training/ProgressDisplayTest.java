package dev.triptych.ml.training;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.Phase;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.TracePoint;
import dev.triptych.spark.ProgressListener;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class ProgressDisplayTest {
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private double seconds;

  @Test
  void aShortTaskPrintsNothing() {
    for (ProgressOutput output : ProgressOutput.values()) {
      seconds = 0;
      try (ProgressDisplay display = display(output)) {
        display.progressed(1, 10);
        assertThat(tick(display, 2.9)).isEmpty();
        display.announce("fold 1");
      }
      assertThat(printed.size()).as(output.name()).isZero();
    }
  }

  @Test
  void aFitShowsItsPhaseEpochLossAndTimeLeftOnOneLineThatDisappears() {
    ProgressDisplay display = display(ProgressOutput.TERMINAL);
    display.began(Phase.MAIN);
    seconds = 2;
    display.progressed(1, 10);
    seconds = 4;
    display.progressed(2, 10);
    display.evaluated(new TracePoint(new Progress(5, 3, 2, 0), 0.25, null));
    assertThat(tick(display, 5))
        .startsWith("\r")
        .contains("fit: training, epoch 2.0 of 10, loss 0.25000, 5 s, up to 15 s left")
        .doesNotContain("\n");

    display.began(Phase.REFINEMENT);
    display.progressed(1, Double.POSITIVE_INFINITY);
    seconds = 7;
    display.progressed(3, Double.POSITIVE_INFINITY);
    display.validated(0.5);
    assertThat(tick(display, 8))
        .contains("fit: refinement, epoch 3.0, validation loss 0.50000, 8 s\033");

    display.close();
    assertThat(tick(display, 60)).isEqualTo(ProgressOutput.TERMINAL.erasure());
  }

  @Test
  void aLogGetsALineEveryThirtySeconds() {
    ProgressDisplay display = display(ProgressOutput.LOG);
    seconds = 5;
    display.counted(1, 50, "1 of 50 fits");
    assertThat(tick(display, 9)).isEmpty();
    seconds = 10;
    display.counted(2, 50, "2 of 50 fits");
    assertThat(tick(display, 10))
        .isEqualToIgnoringNewLines("fit: 2 of 50 fits, 10 s, about 4 min left");
    assertThat(tick(display, 39)).isEmpty();
    assertThat(tick(display, 40)).hasLineCount(1);
  }

  @Test
  void theSwitchSilencesTheConsole() {
    ProgressDisplay display = display(ProgressOutput.OFF);
    display.progressed(1, 10);
    assertThat(tick(display, 100)).isEmpty();
  }

  @Test
  void zeppelinShowsNothingOfALongerLineOrOfAFinishedFit() {
    ProgressDisplay display = display(ProgressOutput.ZEPPELIN);
    display.begin("the longest of all phases");
    String paragraph = tick(display, 5);
    display.begin("training");
    paragraph += tick(display, 6);
    assertThat(asInZeppelin(paragraph)).isEqualTo("fit: training, 6 s");

    display.close();
    assertThat(asInZeppelin(paragraph + tick(display, 7))).isEmpty();
  }

  /** A carriage return erases nothing: later text only covers what came before. */
  private static String asInZeppelin(String line) {
    return Arrays.stream(line.replace("\n", "").split("\r"))
        .reduce("", (old, next) -> next + old.substring(Math.min(old.length(), next.length())))
        .strip();
  }

  @Test
  void aDayInZeppelinUsesLessThanHalfOfAParagraphsOutput() {
    try (ProgressDisplay display = display(ProgressOutput.ZEPPELIN)) {
      display.began(Phase.MAIN);
      display.validated(0.5);
      for (seconds = 0; seconds < 86_400; seconds++) {
        display.progressed(seconds, 1e5);
        display.tick();
      }
    }
    assertThat(printed.toString(UTF_8)).hasSizeBetween(1_000, 50_000).endsWith("\n");
  }

  @Test
  void aFitReportsToTheOutermostDisplayOfItsThread() {
    try (ProgressDisplay outer = ProgressDisplay.open("comparison");
        ProgressDisplay unused = ProgressDisplay.open("fit")) {
      assertThat(ProgressDisplay.current()).isSameAs(outer);
    }
    assertThat(ProgressDisplay.current()).isSameAs(ProgressListener.SILENT);
  }

  private ProgressDisplay display(ProgressOutput output) {
    return new ProgressDisplay(
        "fit", output, new PrintStream(printed, true, UTF_8), () -> Math.round(seconds * 1e9));
  }

  /** Returns what has been printed since the previous call. */
  private String tick(ProgressDisplay display, double at) {
    seconds = at;
    display.tick();
    String text = printed.toString(UTF_8);
    printed.reset();
    return text;
  }
}
