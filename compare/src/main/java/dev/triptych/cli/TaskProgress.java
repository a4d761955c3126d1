package dev.triptych.cli;

import static dev.triptych.core.plan.Choice.text;

import dev.triptych.spark.ProgressListener;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.function.LongSupplier;
import me.tongfei.progressbar.ProgressBar;
import me.tongfei.progressbar.ProgressBarBuilder;
import me.tongfei.progressbar.ProgressBarStyle;
import org.jspecify.annotations.Nullable;

/**
 * How far a task is: a bar in a terminal, which disappears at the end, or plain lines in a log, at
 * most one per interval, the first after one, and one at the end. Says nothing of a task that never
 * moves.
 */
final class TaskProgress implements ProgressListener, AutoCloseable {
  private static final int SCALE = 1000;
  private static final int TERMINAL_MILLIS = 200;
  private static final double KILO = 1e3;
  private static final double MEGA = 1e6;

  /** Of an epoch, as training counts. */
  static final Amounts EPOCHS =
      (done, all) ->
          text(
              "epoch %.1f of %s",
              done, all == Math.rint(all) ? String.valueOf((long) all) : String.valueOf(all));

  /** Of a download. */
  static final Amounts BYTES =
      (done, all) ->
          all < 10 * MEGA
              ? text("%.0f of %.0f kB", done / KILO, all / KILO)
              : text("%.1f of %.1f MB", done / MEGA, all / MEGA);

  /** Of files that tasks write side by side. */
  static final Amounts PARTS = (done, all) -> text("part %.0f of %.0f", done, all);

  /** What is counted, in words. */
  interface Amounts {
    String inWords(double done, double all);
  }

  private final String task;
  private final Amounts amounts;
  private final Duration interval;
  private final PrintWriter out;
  private final LongSupplier clock;
  private final long begin;
  private long lastLine;
  private double done;
  // 0 while nothing is said to a log.
  private double all;
  private @Nullable ProgressBar bar;

  /**
   * @param task in front of every line
   * @param interval between two lines, at least
   * @param out for lines; a bar is on standard error
   * @param clock in nanoseconds, any monotonic one
   */
  TaskProgress(
      String task, Amounts amounts, Duration interval, PrintWriter out, LongSupplier clock) {
    this.task = task;
    this.amounts = amounts;
    this.interval = interval;
    this.out = out;
    this.clock = clock;
    this.begin = clock.getAsLong();
    this.lastLine = begin;
  }

  /** Of files, which are said to be on their way every five seconds. */
  static TaskProgress ofFiles(String task, Amounts amounts, PrintWriter out) {
    return new TaskProgress(task, amounts, Duration.ofSeconds(5), out, System::nanoTime);
  }

  /** Of a training, from now on. */
  static TaskProgress ofTraining(String task, Amounts amounts) {
    PrintWriter out = new PrintWriter(System.err, true);
    return new TaskProgress(task, amounts, Duration.ofSeconds(30), out, System::nanoTime);
  }

  /** Whether somebody watches; a log gets lines. */
  static boolean isTerminal() {
    return System.console() != null && System.getenv("CI") == null;
  }

  @Override
  public void progressed(double doneNow, double inAll) {
    if (isTerminal()) {
      draw(Math.min(doneNow, inAll), inAll);
      return;
    }
    done = Math.min(doneNow, inAll);
    all = inAll;
    long now = clock.getAsLong();
    if (now - lastLine >= interval.toNanos()) {
      lastLine = now;
      out.println(line(now));
    }
  }

  private void draw(double doneNow, double inAll) {
    if (bar == null) {
      bar =
          new ProgressBarBuilder()
              .setTaskName(task)
              .setInitialMax(SCALE)
              .setStyle(ProgressBarStyle.COLORFUL_UNICODE_BLOCK)
              .setUpdateIntervalMillis(TERMINAL_MILLIS)
              .hideEta()
              .clearDisplayOnFinish()
              .build();
    }
    bar.stepTo(Math.round(SCALE * doneNow / inAll));
    bar.setExtraMessage(" " + amounts.inWords(doneNow, inAll));
  }

  /**
   * Tells a log that the task is done, if it has moved.
   *
   * @param result what came of it, at the end of the line
   */
  void end(String result) {
    if (all > 0) {
      out.println(line(clock.getAsLong()) + ", done" + result);
    }
  }

  private String line(long now) {
    return text(
        "%s: %s (%d%%), %.0f s",
        task, amounts.inWords(done, all), Math.round(100 * done / all), (now - begin) / 1e9);
  }

  @Override
  public void close() {
    if (bar != null) {
      bar.close();
    }
  }
}
