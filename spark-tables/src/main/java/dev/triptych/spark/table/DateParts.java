package dev.triptych.spark.table;

import dev.triptych.core.OptionName;
import dev.triptych.spark.read.ReadOptions.DateOrder;
import java.time.temporal.ChronoField;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a column of dates becomes features. A missing date sets them all to 0.
 *
 * @param parts those that vary in the training data, in feature order
 * @param order of day and month in the training data; empty if its spelling needed none
 * @param center seconds since 1970 at which the trend is 0
 * @param halfSpan seconds from there to the last training date, where the trend is 1
 */
record DateParts(List<Part> parts, List<DateOrder> order, double center, double halfSpan) {
  /** Of a column that holds no dates. */
  static final DateParts NONE = new DateParts(List.of(), List.of(), 0, 0);

  static final List<Part> CYCLES = List.of(Part.HOUR, Part.WEEKDAY, Part.MONTH);

  /** The trend stays constant further than one training span from the training dates. */
  private static final int MAX_TREND = 3;

  /** The trend is one number, and the other parts are one-hot. */
  enum Part implements OptionName {
    HOUR(24, ChronoField.HOUR_OF_DAY),
    WEEKDAY(7, ChronoField.DAY_OF_WEEK),
    MONTH(12, ChronoField.MONTH_OF_YEAR),
    TREND(1, ChronoField.INSTANT_SECONDS);

    final int size;
    final ChronoField field;

    Part(int size, ChronoField field) {
      this.size = size;
      this.field = field;
    }
  }

  DateParts {
    parts = List.copyOf(parts);
    order = List.copyOf(order);
  }

  int size() {
    return parts.stream().mapToInt(part -> part.size).sum();
  }

  @Nullable DateOrder trainedOrder() {
    return order.isEmpty() ? null : order.get(0);
  }

  /** Returns SQL for the trend, or for an index that equals the part's size if there is no date. */
  String sql(Part part, String seconds) {
    String days = "int(floor(" + seconds + " / 86400))";
    return switch (part) {
      case HOUR -> index("pmod(floor(" + seconds + " / 3600), 24)", part);
      case WEEKDAY -> index("pmod(" + days + " + 3, 7)", part);
      case MONTH -> index("month(date_from_unix_date(" + days + ")) - 1", part);
      case TREND ->
          "least(greatest(coalesce((%1$s - (%2$sD)) / %3$sD, 0D), -%4$sD), %4$sD)"
              .formatted(seconds, center, halfSpan, MAX_TREND);
    };
  }

  private static String index(String value, Part part) {
    return "double(coalesce(%s, %s))".formatted(value, part.size);
  }
}
