package dev.triptych.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.Arrays;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Limits an expensive parameterized test to fixed cases, except in {@code -Pdrills} and {@code
 * .ci/run --all}. Choose them so that related tests together cover every mode and model.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(Sampled.Condition.class)
public @interface Sampled {
  /** The cases that always run, counted from 1. */
  int[] value();

  /** Skips the other cases. */
  final class Condition implements ExecutionCondition {
    private static final String CASE = "[test-template-invocation:#";

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
      String id = context.getUniqueId();
      int[] cases = context.getRequiredTestMethod().getAnnotation(Sampled.class).value();
      return Boolean.getBoolean("triptych.test.allCases")
              || !id.contains(CASE)
              || Arrays.stream(cases).anyMatch(number -> id.endsWith(CASE + number + "]"))
          ? ConditionEvaluationResult.enabled("selected")
          : ConditionEvaluationResult.disabled("not sampled; -Dtriptych.test.allCases runs it");
    }
  }
}
