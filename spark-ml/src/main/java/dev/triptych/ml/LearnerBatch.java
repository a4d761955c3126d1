package dev.triptych.ml;

import dev.triptych.core.model.Model;
import dev.triptych.core.plan.Request;
import dev.triptych.spark.data.SummarizedData;
import java.util.Arrays;

/** The cached rows of one batch, as vectors or as ratings. */
interface LearnerBatch extends AutoCloseable {
  /** Reads and validates the rows, when called for the first time. */
  DatasetStatistics statistics();

  /** Returns the keys of the columns, which are the features that occur and these ones. */
  long[] keys(int[] required);

  SummarizedData assign(Request request, Model model);

  @Override
  void close();

  static LearnerBatch of(DatasetRows rows) {
    return new LearnerBatch() {
      @Override
      public DatasetStatistics statistics() {
        return rows.statisticsOfAny();
      }

      @Override
      public long[] keys(int[] required) {
        return Arrays.stream(rows.keepColumns(required)).asLongStream().toArray();
      }

      @Override
      public SummarizedData assign(Request request, Model model) {
        return rows.assign(request, model);
      }

      @Override
      public void close() {
        rows.close();
      }
    };
  }
}
