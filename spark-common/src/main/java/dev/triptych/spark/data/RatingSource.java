package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.spark.read.ReadFailure;
import dev.triptych.spark.table.InputSchema;
import dev.triptych.spark.table.RatingsEncoder;
import java.util.Arrays;
import java.util.Objects;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;

/**
 * Ratings that have been opened but not read.
 *
 * @param input rows with the numbers of user and item, and the rating as label
 * @param test test rows, or null
 * @param ids as in {@link RatingsEncoder.Encoded}, or null if the IDs are the numbers
 */
public record RatingSource(
    Input input, @Nullable Input test, InputSchema schema, @Nullable Dataset<Row> ids) {
  /** Cached training ratings, and test ratings unless there are none. */
  public record Tables(RatingTable training, @Nullable RatingTable test) implements AutoCloseable {
    @Override
    public void close() {
      training.close();
      if (test != null) {
        test.close();
      }
    }
  }

  /** Reads them for the solvers of {@code ALS}. Without test rows, a share is held out. */
  public Tables asTables(long seed, double testShare) {
    return ReadFailure.unwrapped(
        () -> {
          try (PackedRows rows = Ratings.read(input);
              PackedRows others = readTest()) {
            double share = test == null ? testShare : 0;
            Tables both =
                new Tables(
                    table(rows.blocks(), seed, share, false),
                    others == null
                        ? table(rows.blocks(), seed, share, true)
                        : table(others.blocks(), seed, 0, false));
            RatingTable held = Objects.requireNonNull(both.test);
            boolean isValid = both.training.isValid() && held.isValid();
            if (!isValid || both.training.numRatings() == 0) {
              both.close();
              throw new InvalidInputException(
                  isValid
                      ? input.name()
                          + ": expected some training ratings, but all were held out; add rows, or hold out fewer"
                      : "%s: expected finite ratings, and users and items that are whole numbers from %s to %s"
                          .formatted(input.name(), Integer.MIN_VALUE, Integer.MAX_VALUE));
            } else if (held.numRatings() > 0) {
              return both;
            }
            held.close();
            return new Tables(both.training, null);
          }
        });
  }

  private static RatingTable table(
      JavaRDD<ExampleBlock> blocks, long seed, double share, boolean heldOut) {
    return RatingTable.of(
        blocks.map(
            block -> {
              int[] chunk = new int[3 * block.numRows()];
              int length = 0;
              for (int r = 0; r < block.numRows(); r++) {
                RatingTable.put(
                    chunk,
                    length,
                    Ratings.number(block, r, 0),
                    Ratings.number(block, r, 1),
                    block.label(r));
                length +=
                    Ratings.isHeldOut(seed, chunk[length], chunk[length + 1], share) == heldOut
                        ? 3
                        : 0;
              }
              return Arrays.copyOf(chunk, length);
            }));
  }

  /** Reads the same split for the solver that steps on single ratings. */
  public Ratings asRows(LoadOptions options, double testShare) {
    return ReadFailure.unwrapped(
        () -> {
          try (PackedRows others = readTest()) {
            return Ratings.load(
                input,
                others == null ? null : others.blocks(),
                options,
                test == null ? testShare : 0);
          }
        });
  }

  private @Nullable PackedRows readTest() {
    return test == null ? null : PackedRows.read(test, false);
  }
}
