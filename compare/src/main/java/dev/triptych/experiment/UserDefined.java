package dev.triptych.experiment;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Comparator;

/**
 * A user's own class on the class path: a {@link Loss} of a linear model's score, or a {@link
 * Model}. It needs a public constructor without arguments or one that takes the number of features,
 * {@code int}. Workers and servers need it on their class path too.
 */
final class UserDefined {
  /** What a problem's name starts with when it names a class. */
  static final String PREFIX = "class:";

  private final String problem;
  private final Constructor<?> constructor;

  private UserDefined(String problem, Constructor<?> constructor) {
    this.problem = problem;
    this.constructor = constructor;
  }

  /**
   * Finds the class behind {@code class:NAME}.
   *
   * @throws InvalidInputException one line: no such class, neither a loss nor a model, no such
   *     constructor
   */
  static UserDefined named(String problem) {
    Class<?> found;
    try {
      ClassLoader loader = Thread.currentThread().getContextClassLoader();
      found = Class.forName(problem.substring(PREFIX.length()), true, loader);
    } catch (ClassNotFoundException | LinkageError e) {
      throw new InvalidInputException(problem + ": no such class on the class path (" + e + ")", e);
    }
    if (!Loss.class.isAssignableFrom(found) && !Model.class.isAssignableFrom(found)) {
      throw new InvalidInputException(
          "%s: expected a class that implements %s or %s"
              .formatted(problem, Loss.class.getName(), Model.class.getName()));
    }
    if (Modifier.isAbstract(found.getModifiers()) || !Modifier.isPublic(found.getModifiers())) {
      throw new InvalidInputException(problem + ": expected a public class that is not abstract");
    }
    return Arrays.stream(found.getConstructors())
        .filter(UserDefined::canBeCalled)
        .max(Comparator.comparingInt(Constructor::getParameterCount))
        .map(constructor -> new UserDefined(problem, constructor))
        .orElseThrow(
            () ->
                new InvalidInputException(
                    problem
                        + ": expected a public constructor without arguments or with the number of"
                        + " features (int)"));
  }

  private static boolean canBeCalled(Constructor<?> constructor) {
    return constructor.getParameterCount() == 0
        || Arrays.equals(constructor.getParameterTypes(), new Class<?>[] {int.class});
  }

  /** Which labels it is made for. */
  LabelKind labelKind() {
    Object made = make(1);
    return made instanceof Loss loss ? loss.labelKind() : ((Model) made).labelKind();
  }

  /** Returns its model, before the number of features is known. */
  Model smallest() {
    Object made = make(1);
    return made instanceof Loss loss ? new LinearModel(loss, 1, false) : (Model) made;
  }

  /**
   * The model over {@code numFeatures} features.
   *
   * @param intercept of the linear model when the class is a loss; a model decides by itself
   * @throws InvalidInputException when the class has another number of features
   */
  Model model(int numFeatures, boolean intercept) {
    Object made = make(numFeatures);
    if (made instanceof Loss loss) {
      return new LinearModel(loss, numFeatures, intercept);
    }
    Model model = isSized() ? (Model) made : ((Model) made).withNumFeatures(numFeatures);
    if (model.numFeatures() != numFeatures) {
      throw new InvalidInputException(
          "%s: the data has %d features, the model expects %d"
              .formatted(problem, numFeatures, model.numFeatures()));
    }
    return model;
  }

  /** Whether the constructor takes the number of features. */
  private boolean isSized() {
    return constructor.getParameterCount() > 0;
  }

  private Object make(int numFeatures) {
    try {
      return isSized() ? constructor.newInstance(numFeatures) : constructor.newInstance();
    } catch (InvocationTargetException e) {
      throw new InvalidInputException(problem + ": its constructor failed: " + e.getCause(), e);
    } catch (ReflectiveOperationException e) {
      throw new InvalidInputException(problem + ": cannot be constructed: " + e, e);
    }
  }
}
