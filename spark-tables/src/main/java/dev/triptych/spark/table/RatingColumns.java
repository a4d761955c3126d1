package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.family.ratings.FeedbackPlan;
import dev.triptych.spark.read.FileFormat;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.jspecify.annotations.Nullable;

/** Finds the columns of user, item and rating: by option, else by name, else by position. */
final class RatingColumns {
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

  final ColumnRoles roles;

  /** The user and the item. */
  final List<Integer> ids;

  private final RawTable table;
  private final ColumnOptions options;
  private final List<Integer> unused;

  /** Makes the guesses that need no cells. */
  RatingColumns(RawTable table, ColumnOptions options) {
    this.table = table;
    this.options = options;
    this.roles = new ColumnRoles(table, options);
    if (options.label() == null) {
      usualRating().ifPresent(roles.of(Setting.LABEL_COLUMN)::add);
    }
    roles.check();
    this.ids = findIds(roles.features());
    this.unused = ListUtils.subtract(roles.features(), ids);
    unused.forEach(c -> roles.dropped.put(c, "not used by mf"));
  }

  private OptionalInt usualRating() {
    Set<Integer> taken =
        options.otherColumns().stream().map(table::indexOf).collect(Collectors.toSet());
    boolean hasThird = !table.hasHeader() && table.width() - roles.dropped.size() > 2;
    return Stream.<Predicate<String>>of(
            "rating"::equalsIgnoreCase,
            FeedbackPlan::namesRatings,
            FeedbackPlan::namesCounts,
            name -> hasThird && name.equals("_c2"))
        .flatMapToInt(
            rule -> IntStream.range(0, table.width()).filter(c -> rule.test(table.names().get(c))))
        .filter(c -> !taken.contains(c))
        .findFirst();
  }

  private List<Integer> findIds(List<Integer> candidates) {
    table.check(candidates.size() >= 2, "expected columns of user and item beside the rating");
    List<Integer> given =
        List.of(roles.column(Setting.USER_COLUMN), roles.column(Setting.ITEM_COLUMN));
    List<Integer> free = ListUtils.subtract(candidates, given);
    int user = given.get(0) < 0 ? named(free, USER) : given.get(0);
    int item = given.get(1) < 0 ? named(free, ITEM) : given.get(1);
    List<Integer> rest = ListUtils.subtract(candidates, List.of(user, item));
    int numOpen = (user < 0 ? 1 : 0) + (item < 0 ? 1 : 0);
    List<Integer> likely = withoutEventDetails(rest);
    Iterator<Integer> next = (likely.size() >= numOpen ? likely : rest).iterator();
    List<Integer> found = List.of(user < 0 ? next.next() : user, item < 0 ? next.next() : item);
    table.check(
        candidates.containsAll(found) && !found.get(0).equals(found.get(1)),
        "expected different columns for user, item and rating");
    boolean isGuess =
        numOpen > 0
            && (likely.size() < numOpen
                || (table.format() == FileFormat.JSON ? rest : likely).size() > numOpen);
    requireClear(!isGuess || !table.hasHeader() || candidates.size() == 2);
    return found;
  }

  /**
   * Profiles the table, and checks the guesses against its cells.
   *
   * @param isImplicit what the user has said about the feedback, or null
   */
  ProfiledTable settle(ReadOptions reading, @Nullable Boolean isImplicit) {
    int guessed = roles.label();
    List<Integer> others =
        guessed >= 0 || Boolean.TRUE.equals(isImplicit) ? List.of() : withoutEventDetails(unused);
    ProfiledTable profiled =
        profiled(table, reading, c -> c == guessed || ids.contains(c) || others.contains(c));
    // Without a header, the third column is the rating only by a guess.
    if (guessed >= 0
        && options.label() == null
        && !table.hasHeader()
        && holdsTimes(profiled.column(guessed))) {
      roles.dropped.put(guessed, "times");
      roles.of(Setting.LABEL_COLUMN).clear();
    }
    checkId(profiled.column(ids.get(0)), Setting.USER_COLUMN, USER);
    checkId(profiled.column(ids.get(1)), Setting.ITEM_COLUMN, ITEM);
    requireClear(table.hasHeader() || roles.label() >= 0 || unused.isEmpty() || unset().isEmpty());

    // Numbers of an unknown name may be prices, so they are ratings only if some are expected.
    List<ProfiledColumn> numeric =
        others.stream()
            .map(profiled::column)
            .filter(column -> column.profile().looksNumeric() && !holdsTimes(column))
            .filter(column -> column.numbers().min < column.numbers().max)
            .toList();
    require(
        numeric.size() <= (isImplicit == null ? 0 : 1),
        "%1$s: cannot tell whether these columns hold ratings: %2$s; set %3$s explicit for ratings or %3$s implicit for events, and name any ratings or counts with %4$s",
        table.name(),
        InputNotes.list(numeric.stream().map(ProfiledColumn::shownName).toList()),
        Setting.FEEDBACK,
        Setting.LABEL_COLUMN);
    for (ProfiledColumn ratings : numeric) {
      roles.dropped.remove(ratings.index());
      roles.of(Setting.LABEL_COLUMN).add(ratings.index());
    }
    return profiled;
  }

  static ProfiledTable profiled(RawTable raw, ReadOptions reading, IntPredicate isUsed) {
    return ProfiledTable.of(
        raw, reading, c -> isUsed.test(c) ? ColumnProfile.FEW_VALUES : 0, -1, null);
  }

  /** Returns the column with the same role in a test table, by position if either has no header. */
  int inTest(RawTable test, int c, Setting role) {
    boolean byName = table.hasHeader() && test.hasHeader();
    String byPosition = c < test.width() ? test.names().get(c) : String.valueOf(c + 1);
    return c < 0 ? -1 : ColumnRoles.find(test, byName ? table.names().get(c) : byPosition, role);
  }

  private static boolean holdsTimes(ProfiledColumn column) {
    return column.profile().dates.areMostCells() || NumericDates.mayBeUnixTimes(column.numbers());
  }

  /** Rejects dates and measurements in a role that neither an option nor a name gave them. */
  private void checkId(ProfiledColumn column, Setting role, List<Pattern> names) {
    if (roles.column(role) < 0 && named(List.of(column.index()), names) < 0) {
      ColumnProfile.Numbers numbers = column.numbers();
      boolean areDates =
          table.width() > 2 ? holdsTimes(column) : column.profile().dates.areMostCells();
      column.require(
          !areDates && (!numbers.hasFractions || numbers.invalid.count > 0),
          "expected ids, got %s; set %s",
          areDates ? "dates or times" : "fractions",
          unset());
    }
  }

  private void requireClear(boolean isClear) {
    table.check(isClear, "cannot tell user and item among %s; set %s", table.shownNames(), unset());
  }

  private String unset() {
    return Stream.of(Setting.USER_COLUMN, Setting.ITEM_COLUMN)
        .filter(role -> roles.column(role) < 0)
        .map(Setting::toString)
        .collect(Collectors.joining(" and "));
  }

  /** Leaves out the columns that are named like dates and order numbers. */
  private List<Integer> withoutEventDetails(List<Integer> columns) {
    return columns.stream()
        .filter(c -> !OF_AN_EVENT.matcher(table.names().get(c)).matches())
        .toList();
  }

  private int named(List<Integer> columns, List<Pattern> names) {
    return names.stream()
        .flatMap(name -> columns.stream().filter(c -> name.matcher(table.names().get(c)).matches()))
        .findFirst()
        .orElse(-1);
  }
}
