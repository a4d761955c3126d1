package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.spark.read.FileFormat;
import dev.triptych.spark.read.RawTable;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the columns of user and item by option, else by name, else by position. */
final class IdColumns {
  /** Words that mark a row of a CSV file as its header. */
  static final List<String> HEADER_WORDS =
      List.of(
          "rating",
          "user",
          "user_id",
          "userId",
          "customer",
          "customer_id",
          "item",
          "item_id",
          "product");

  // The usual names, and then the less usual ones.
  private static final List<Pattern> USER =
      List.of(
          Pattern.compile("(?i)(user|customer|reviewer)[-_ ]?(id)?|uid"),
          Pattern.compile(
              "(?i)(user|cust(omer)?|client|member|visitor|buyer|shopper|account)[-_ ]?(id|no|number|name|key)?"));
  private static final List<Pattern> ITEM =
      List.of(
          Pattern.compile("(?i)(item|movie|product|book|song|business)[-_ ]?(id)?|iid|isbn|asin"),
          Pattern.compile(
              "(?i)(item|product|stock|sku|article|artist|track|game|video)[-_ ]?(id|no|number|name|key|code)?"));
  private static final Pattern OF_AN_EVENT =
      Pattern.compile(
          "(?i).*(date|time(stamp)?)|year|month|week|(week)?day|hour|(invoice|order|transaction|session|event|row)?[-_ ]?(id|no|number)?");

  private IdColumns() {}

  /** Returns the two among the candidates. */
  static List<Integer> of(RawTable table, ColumnOptions options, List<Integer> candidates) {
    require(
        candidates.size() >= 2,
        "%s: expected columns of user and item beside the rating",
        table.name());
    List<Integer> free = new ArrayList<>(candidates);
    free.removeAll(
        Stream.of(options.user(), options.item())
            .filter(Objects::nonNull)
            .map(table::indexOf)
            .toList());
    int user =
        options.user() == null
            ? named(table, free, USER)
            : ColumnRoles.find(table, options.user(), "--user-column");
    int item =
        options.item() == null
            ? named(table, free, ITEM)
            : ColumnRoles.find(table, options.item(), "--item-column");
    List<Integer> rest = new ArrayList<>(candidates);
    rest.removeAll(List.of(user, item));
    int numOpen = (user < 0 ? 1 : 0) + (item < 0 ? 1 : 0);
    List<Integer> likely = withoutEventDetails(table, rest);
    Iterator<Integer> next = (likely.size() >= numOpen ? likely : rest).iterator();
    List<Integer> ids = List.of(user < 0 ? next.next() : user, item < 0 ? next.next() : item);
    require(
        candidates.containsAll(ids) && !ids.get(0).equals(ids.get(1)),
        "%s: expected different columns for user, item and rating",
        table.name());
    boolean isGuess =
        numOpen > 0
            && (likely.size() < numOpen
                || (table.format() == FileFormat.JSON ? rest : likely).size() > numOpen);
    require(
        !isGuess || !table.hasHeader() || candidates.size() == 2,
        "%s: cannot tell user and item among %s; set %s",
        table.name(),
        table.shownNames(),
        unset(options));
    return ids;
  }

  /** Rejects dates and measurements in a role that neither an option nor a name gave them. */
  static void checkGuesses(ProfiledTable table, ColumnOptions options, ColumnRoles roles) {
    RawTable raw = table.raw();
    List<Integer> ids = roles.ids();
    for (int side = 0; side < 2; side++) {
      int c = ids.get(side);
      if ((side == 0 ? options.user() : options.item()) != null
          || named(raw, List.of(c), side == 0 ? USER : ITEM) >= 0) {
        continue;
      }
      ColumnProfile.Numbers numbers = table.numbers(c);
      boolean areDates =
          table.column(c).dates.areMostCells()
              || (raw.width() > 2 && UnixTimes.arePlausible(numbers));
      require(
          !areDates && (!numbers.hasFractions || numbers.invalid.count > 0),
          "%s: column %s: expected ids, got %s; set %s",
          raw.name(),
          raw.shownName(c),
          areDates ? "dates or times" : "fractions",
          unset(options));
    }
    require(
        raw.hasHeader()
            || roles.label() >= 0
            || !roles.dropped().containsValue(ColumnRoles.UNUSED)
            || (options.user() != null && options.item() != null),
        "%s: cannot tell user and item among %s; set %s",
        raw.name(),
        raw.shownNames(),
        unset(options));
  }

  private static String unset(ColumnOptions options) {
    return options.user() != null
        ? "--item-column"
        : options.item() != null ? "--user-column" : "--user-column and --item-column";
  }

  /** Leaves out the columns that are named like dates and order numbers. */
  static List<Integer> withoutEventDetails(RawTable table, List<Integer> columns) {
    return columns.stream()
        .filter(c -> !OF_AN_EVENT.matcher(table.names().get(c)).matches())
        .toList();
  }

  private static int named(RawTable table, List<Integer> columns, List<Pattern> names) {
    return names.stream()
        .flatMap(name -> columns.stream().filter(c -> name.matcher(table.names().get(c)).matches()))
        .findFirst()
        .orElse(-1);
  }
}
