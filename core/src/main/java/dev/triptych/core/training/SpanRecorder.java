package dev.triptych.core.training;

import dev.triptych.core.training.Timeline.Activity;
import java.io.Serializable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * What one worker did when: one activity follows the other without gap or overlap. Totals are
 * exact; of the spans as many as there is room for are kept, else those of four windows: the
 * beginning, what followed on the last two powers of two milliseconds, and the end. So workers that
 * share a clock keep the same stretches of time, however long they run and however many spans they
 * have. Knows no clock: times are nanoseconds that come in, and one that lies before an earlier one
 * is taken as that. A plain class (Spark's Kryo serializer cannot read records) that travels; used
 * by one thread.
 */
public final class SpanRecorder implements Serializable {
  /** Spans that are kept of a worker, at most. */
  public static final int MAX_SPANS = 200;

  /** The same where {@link Timeline#splitting} makes two of one. */
  public static final int MAX_SPLIT_SPANS = MAX_SPANS / 2;

  private static final long FIRST_WINDOW_NANOS = 1_000_000;

  private final int maxSpans;
  private final long[] totals = new long[Activity.COUNT];
  private final long[] counts = new long[Activity.COUNT];
  private final long[] shortest = new long[Activity.COUNT];
  // The beginning; nothing is added that does not follow on what is there.
  private final List<Kept> head = new ArrayList<>();
  private boolean headIsOpen = true;
  private final ArrayDeque<Kept> tail = new ArrayDeque<>();
  // The latest two windows by when they began; the same holds for the last one.
  private final TreeMap<Long, List<Kept>> middle = new TreeMap<>(Map.of(0L, new ArrayList<>()));
  private boolean latestIsOpen = true;
  private long nextWindow = FIRST_WINDOW_NANOS;
  private int kind = Activity.WAITING.ordinal();
  private long since;
  private long numSpans;
  private long lastNumber = -1;

  /** Waits from time 0 on. */
  public SpanRecorder() {
    this(MAX_SPANS);
  }

  /**
   * Waits from time 0 on.
   *
   * @param maxSpans to be kept, at least 4
   */
  public SpanRecorder(int maxSpans) {
    this.maxSpans = maxSpans;
    Arrays.fill(shortest, Long.MAX_VALUE);
  }

  /** Something else begins now; nothing happens if it is what goes on already. */
  public void to(Activity next, long now) {
    if (next.ordinal() != kind) {
      close(now);
      kind = next.ordinal();
    }
  }

  /** Ends what goes on; from {@code now} on it waits, if anything follows. */
  public void end(long now) {
    close(now);
    kind = Activity.WAITING.ordinal();
  }

  private void close(long now) {
    if (now > since) {
      long length = now - since;
      totals[kind] += length;
      counts[kind]++;
      shortest[kind] = Math.min(shortest[kind], length);
      keep(new Kept(numSpans, kind, since, now));
      numSpans++;
      since = now;
    }
  }

  private void keep(Kept span) {
    if (span.number != lastNumber + 1) {
      headIsOpen = false;
      latestIsOpen = false;
      tail.clear();
    }
    lastNumber = span.number;
    if (headIsOpen && head.size() < maxSpans) {
      head.add(span);
    }
    if (tail.size() == maxSpans / 4) {
      tail.removeFirst();
    }
    tail.add(span);
    if (span.end > nextWindow) {
      while (span.end > nextWindow) {
        nextWindow *= 2;
      }
      middle.put(nextWindow / 2, new ArrayList<>());
      latestIsOpen = true;
      if (middle.size() > 2) {
        middle.pollFirstEntry();
      }
    }
    List<Kept> latest = middle.lastEntry().getValue();
    if (latestIsOpen && latest.size() < maxSpans / 4) {
      latest.add(span);
    }
  }

  /**
   * Adds what another recorder has seen, which waited from its time 0 on and has ended.
   *
   * @param offset of its clock: its time 0 on this one's
   */
  public void append(SpanRecorder other, long offset) {
    end(offset);
    long begin = since;
    long numbered = numSpans;
    for (Kept span : other.kept()) {
      keep(new Kept(numbered + span.number, span.kind, begin + span.start, begin + span.end));
    }
    for (int activity = 0; activity < Activity.COUNT; activity++) {
      totals[activity] += other.totals[activity];
      counts[activity] += other.counts[activity];
      shortest[activity] = Math.min(shortest[activity], other.shortest[activity]);
    }
    numSpans += other.numSpans;
    since = begin + other.since;
  }

  /** Nanoseconds of an activity, all spans included. */
  public long total(Activity activity) {
    return totals[activity.ordinal()];
  }

  /** How many spans of an activity there were. */
  public long count(Activity activity) {
    return counts[activity.ordinal()];
  }

  /** Nanoseconds of the shortest span of an activity; {@link Long#MAX_VALUE} if there was none. */
  public long shortest(Activity activity) {
    return shortest[activity.ordinal()];
  }

  /** Whether there were more spans than are kept. */
  boolean isSampled() {
    return numSpans > maxSpans;
  }

  /** One span. */
  static final class Kept implements Serializable {
    final long number;
    final int kind;
    final long start;
    final long end;

    Kept(long number, int kind, long start, long end) {
      this.number = number;
      this.kind = kind;
      this.start = start;
      this.end = end;
    }
  }

  /** The spans that are kept, ascending. */
  List<Kept> kept() {
    TreeMap<Long, Kept> spans = new TreeMap<>();
    Stream.concat(middle.values().stream(), Stream.of(isSampled() ? beginning() : head, tail))
        .flatMap(Collection::stream)
        .forEach(span -> spans.put(span.number, span));
    return List.copyOf(spans.values());
  }

  /** What of the beginning is kept of many spans. */
  private List<Kept> beginning() {
    return head.subList(0, Math.min(head.size(), maxSpans / 4));
  }

  /** Until when the spans of the beginning are there. */
  long headEnd() {
    return endOf(beginning());
  }

  private static long endOf(List<Kept> spans) {
    return spans.isEmpty() ? 0 : spans.get(spans.size() - 1).end;
  }

  /** From when on the spans of the end are there. */
  long tailStart() {
    return tail.isEmpty() ? since : tail.getFirst().start;
  }

  /** Where windows in the middle begin, and until when their spans are there. */
  Map<Long, Long> middle() {
    Map<Long, Long> windows = new TreeMap<>();
    middle.forEach((from, spans) -> windows.put(from, endOf(spans)));
    return windows;
  }

  /** When it ended. */
  long endNanos() {
    return since;
  }
}
