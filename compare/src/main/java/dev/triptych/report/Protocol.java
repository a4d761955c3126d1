package dev.triptych.report;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How a comparison was conducted, where its runs cannot show it.
 *
 * @param ending {@value #COMPLETE}, {@value #OUT_OF_TIME} or {@value #INTERRUPTED}
 * @param budgetSeconds the time that it was allowed, if there was a limit
 * @param sample which rows were used, if not all
 * @param approximateOptimum whether the optimum is too rough for the finest level
 * @param unfinished modes without a single finished run
 * @param likeForLike a command that compares the modes with one optimizer
 * @param failures why modes could not train the model, or failed, by their labels
 */
public record Protocol(
    String ending,
    @Nullable Double budgetSeconds,
    @Nullable String sample,
    boolean approximateOptimum,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> unfinished,
    @Nullable String likeForLike,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) Map<String, String> failures) {

  /** All runs that were needed or requested took place. */
  public static final String COMPLETE = "complete";

  /** More runs were needed or requested than the budget allowed. */
  public static final String OUT_OF_TIME = "out-of-time";

  /** It was stopped, it failed, or it was still running when the file was written. */
  public static final String INTERRUPTED = "interrupted";

  /** Ends the label of a run that only compares the architectures. */
  public static final String SAME_OPTIMIZER_SUFFIX = " (same optimizer)";
}
