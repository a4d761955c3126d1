package dev.triptych.ml.settings;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.Suggestion;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The values of a setting, and how users write them.
 *
 * @param paramType of the values of an estimator's param; a {@code Boolean} is a switch
 * @param parser reads and checks an option's text, and returns null if it leaves the choice to the
 *     plan
 * @param fromParam the same for a param's value
 * @param choices the names of all values, if they have names
 */
public record Domain<T>(
    Class<?> paramType,
    Function<String, @Nullable T> parser,
    Function<Object, @Nullable T> fromParam,
    List<String> choices) {
  public static final Domain<String> TEXT = of(text -> text);
  public static final Domain<Boolean> SWITCH = simple(Boolean.class, Boolean::valueOf);
  public static final Domain<Long> LONG = number(Long.class, Long::valueOf, "a whole number");
  public static final Domain<Integer> INTEGER =
      number(Integer.class, Integer::valueOf, "a whole number");
  public static final Domain<Double> NUMBER = number(Double.class, Double::valueOf, "a number");
  public static final Domain<Double> POSITIVE =
      NUMBER.where(value -> value > 0 && value <= Double.MAX_VALUE, "a positive number");

  /** A param gives a duration in seconds. */
  public static final Domain<Duration> DURATION =
      new Domain<>(
          Double.class,
          Domain::duration,
          seconds -> Duration.ofNanos((long) Math.ceil(1e9 * (Double) seconds)),
          List.of());

  private static final Pattern TIME = Pattern.compile("(\\d+(?:\\.\\d+)?)(us|ms|s|min|m|h)");

  /** Returns the values that a parser accepts. */
  public static <T> Domain<T> of(Function<String, @Nullable T> parser) {
    return new Domain<>(String.class, parser, text -> parser.apply((String) text), List.of());
  }

  /** Returns the values with these names. */
  public static <T> Domain<T> named(List<String> names, Function<String, @Nullable T> byName) {
    Domain<T> checked =
        of(
            name -> {
              require(names.contains(name), "%s", Suggestion.unknown(name, names));
              return byName.apply(name);
            });
    return new Domain<>(String.class, checked.parser, checked.fromParam, names);
  }

  public static <E extends OptionName> Domain<E> named(Class<E> type) {
    return named(
        Arrays.stream(type.getEnumConstants()).map(E::optionName).toList(),
        name -> OptionName.parse(type, name));
  }

  public static Domain<Integer> atLeast(int least) {
    return INTEGER.where(value -> value >= least, "at least " + least);
  }

  private static <T> Domain<T> simple(Class<T> type, Function<String, @Nullable T> parser) {
    return new Domain<>(type, parser, type::cast, List.of());
  }

  private static <T> Domain<T> number(Class<T> type, Function<String, T> parser, String expected) {
    return simple(
        type,
        text -> {
          try {
            return parser.apply(text);
          } catch (NumberFormatException e) {
            throw InvalidInputException.of(e, "expected %s, got \"%s\"", expected, text);
          }
        });
  }

  /** Narrows the domain to the values that {@code expected} describes. */
  public Domain<T> where(Predicate<T> isValid, String expected) {
    return new Domain<>(
        paramType,
        text -> checked(parser.apply(text), text, isValid, expected),
        given -> checked(fromParam.apply(given), given, isValid, expected),
        choices);
  }

  private static <T> @Nullable T checked(
      @Nullable T value, Object given, Predicate<T> isValid, String expected) {
    require(value == null || isValid.test(value), "expected %s, got %s", expected, given);
    return value;
  }

  /** Also accepts {@code auto}, which leaves the choice to the plan. */
  Domain<T> orAuto() {
    return new Domain<>(
        paramType, text -> text.equals("auto") ? null : parser.apply(text), fromParam, choices);
  }

  /** Returns the domain whose param has other values than its option. */
  Domain<T> withParam(Domain<T> other) {
    return new Domain<>(other.paramType, parser, other.fromParam, other.choices);
  }

  <U> Domain<U> map(Function<T, U> change) {
    Function<@Nullable T, @Nullable U> unlessAuto =
        value -> value == null ? null : change.apply(value);
    return new Domain<>(
        paramType,
        text -> unlessAuto.apply(parser.apply(text)),
        given -> unlessAuto.apply(fromParam.apply(given)),
        choices);
  }

  /** Reads {@code 5ms}, {@code 2.5s}, {@code 3m}, {@code 3min} or {@code 1h}. */
  public static Duration duration(String text) {
    Matcher matcher = TIME.matcher(text);
    require(matcher.matches(), "expected a duration such as 5ms, 2s or 1min, got \"%s\"", text);
    double unitNanos =
        switch (matcher.group(2)) {
          case "us" -> 1e3;
          case "ms" -> 1e6;
          case "s" -> 1e9;
          case "h" -> 3600e9;
          default -> 60e9;
        };
    return Duration.ofNanos(Math.round(Double.parseDouble(matcher.group(1)) * unitNanos));
  }
}
