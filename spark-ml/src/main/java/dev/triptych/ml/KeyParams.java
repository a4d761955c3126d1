package dev.triptych.ml;

import dev.triptych.core.InvalidInputException;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import java.io.Serializable;
import java.lang.reflect.Constructor;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.apache.spark.ml.param.BooleanParam;
import org.apache.spark.ml.param.DoubleParam;
import org.apache.spark.ml.param.IntParam;
import org.apache.spark.ml.param.LongParam;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.Params;
import scala.Function1;
import scala.Option;
import scala.reflect.ClassTag$;
import scala.runtime.AbstractFunction1;

/**
 * Turns declared settings into Spark's params, and the values of params into settings. Internal.
 */
public final class KeyParams {
  /**
   * It takes the value's type as a {@code ClassTag} in Spark 4.0.0 and as a {@code Class} later.
   */
  private static final Constructor<?> OF_STRINGS =
      Arrays.stream(Param.class.getConstructors())
          .filter(each -> each.getParameterCount() == 5)
          .filter(each -> each.getParameterTypes()[0] == String.class)
          .findFirst()
          .orElseThrow();

  private static final Object STRING_TYPE =
      OF_STRINGS.getParameterTypes()[4] == Class.class
          ? String.class
          : ClassTag$.MODULE$.apply(String.class);

  private KeyParams() {}

  /** Returns a new param of the class that suits the key's values. */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  static <P extends Param<?>> P of(Params owner, Key<?> key) {
    String name = key.paramName();
    List<String> choices = key.domain().choices();
    String doc =
        Objects.requireNonNull(key.param()).doc()
            + (choices.isEmpty() ? "" : ". Supported options: " + String.join(", ", choices) + ".");
    Function1<Object, Object> isValid = new IsValid(name);
    Class<?> type = key.domain().paramType();
    if (type == Integer.class) {
      return (P) new IntParam(owner, name, doc, isValid);
    } else if (type == Long.class) {
      return (P) new LongParam(owner, name, doc, isValid);
    } else if (type == Double.class) {
      return (P) new DoubleParam(owner, name, doc, isValid);
    } else if (type == Boolean.class) {
      return (P) new BooleanParam(owner, name, doc);
    }
    return (P) ofString(owner, name, doc, isValid);
  }

  /** Returns a new param that takes any string. */
  public static Param<String> ofString(Params owner, String name, String doc) {
    return ofString(owner, name, doc, new IsValid(name));
  }

  @SuppressWarnings("unchecked")
  private static Param<String> ofString(
      Params owner, String name, String doc, Function1<Object, Object> isValid) {
    try {
      return (Param<String>) OF_STRINGS.newInstance(owner.uid(), name, doc, isValid, STRING_TYPE);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Spark has an incompatible Param class", e);
    }
  }

  /** Sets a param, and returns its owner as the type that the setters return. */
  @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
  static <S, T> S set(Params owner, Param<T> param, T value) {
    return (S) owner.set(param, value);
  }

  /** Returns the values of an estimator's params, with its defaults. */
  static Settings settings(Params estimator) {
    Settings settings = Settings.NONE;
    for (Key<?> key : Keys.params()) {
      settings = add(settings, key, estimator);
    }
    return settings;
  }

  private static <T> Settings add(Settings settings, Key<T> key, Params estimator) {

    Param<Object> param = estimator.getParam(key.paramName());
    if (estimator.isSet(param)) {
      return settings.with(key, key.fromParam(estimator.getOrDefault(param)));
    }
    Option<Object> usual = estimator.getDefault(param);
    return usual.isEmpty() ? settings : settings.withDefault(key, key.fromParam(usual.get()));
  }

  /** Params are serialized with their estimator, so this refers to its key by name. */
  private static final class IsValid extends AbstractFunction1<Object, Object>
      implements Serializable {
    private static final long serialVersionUID = 1L;

    private final String name;

    IsValid(String name) {
      this.name = name;
    }

    @Override
    public Object apply(Object value) {
      try {
        Keys.params().stream()
            .filter(key -> key.paramName().equals(name))
            .forEach(key -> key.fromParam(value));
        return true;
      } catch (InvalidInputException e) {
        return false;
      }
    }
  }
}
