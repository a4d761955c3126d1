package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.spark.read.FileFormat;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.regex.Pattern;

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
          "(?i).*(date|time(stamp)?)|(invoice|order|transaction|session|event|row)?[-_ ]?(id|no|number)?");

  private IdColumns() {}

  /** Returns the two among the candidates, and warns where it had to guess. */
  static List<Integer> of(
      RawTable table, ColumnOptions options, List<Integer> candidates, InputNotes notes) {
    require(
        candidates.size() >= 2,
        "%s: expected columns of user and item beside the rating",
        table.name());
    int user =
        options.user() == null
            ? named(table, candidates, USER)
            : ColumnRoles.find(table, options.user(), "--user-column");
    int item =
        options.item() == null
            ? named(table, candidates, ITEM)
            : ColumnRoles.find(table, options.item(), "--item-column");
    require(
        (user >= 0 && item >= 0) || candidates.size() == 2 || table.format() != FileFormat.JSON,
        "%s: cannot tell user and item among the keys %s; set --user-column and --item-column",
        table.name(),
        table.shownNames());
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
    boolean hasRival =
        (options.user() == null && named(table, rest, USER) >= 0)
            || (options.item() == null && named(table, rest, ITEM) >= 0);
    boolean isGuess = numOpen > 0 && (rest.size() > numOpen || likely.size() < numOpen);
    if (hasRival || (table.hasHeader() && isGuess)) {
      notes.warn(
          "guessing that %s is the user and %s the item; otherwise set --user-column and --item-column"
              .formatted(table.shownName(ids.get(0)), table.shownName(ids.get(1))));
    }
    return ids;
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
