package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadFailure;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/**
 * Loads (user, item, rating) tables such as MovieLens' {@code ratings.csv}: the column {@code
 * rating} (or the one that is asked for) is the label, the first two others are the numbers of user
 * and item, further ones are left out. A share of the ratings is held out for testing; which ones
 * is a function of (seed, user, item) only.
 */
public final class RatingsLoader {
  private RatingsLoader() {}

  /**
   * All ratings of a table with the columns of a file.
   *
   * @throws InvalidInputException less than two columns beside the rating, users or items that are
   *     no whole numbers in the range of an int
   */
  public static Ratings load(Dataset<Row> table, LoadOptions options) {
    return load(table, null, options);
  }

  /** The same with a table of other ratings, which become the test set. */
  public static Ratings load(
      Dataset<Row> table, @Nullable Dataset<Row> others, LoadOptions options) {
    return ReadFailure.unwrapped(
        () -> {
          try (PackedRows test =
              others == null ? null : PackedRows.read(input(others, options), false)) {
            return load(input(table, options), test == null ? null : test.blocks(), options, 0);
          }
        });
  }

  private static Input input(Dataset<Row> table, LoadOptions options) {
    RawTable raw = RawTable.of("table", table);
    int rating = raw.indexOf("rating");
    InvalidInputException.require(
        rating >= 0, "table: expected a column \"rating\", got %s", raw.shownNames());
    List<Column> columns = new ArrayList<>();
    IntStream.concat(
            IntStream.of(rating), IntStream.range(0, raw.width()).filter(c -> c != rating).limit(2))
        .forEach(
            c ->
                columns.add(
                    functions.col(RawTable.column(c)).try_cast("double").as(raw.shownName(c))));
    columns.add(1, functions.lit(1.0));
    return TableRows.input(
        "table", raw.rows().select(columns.toArray(Column[]::new)), options.labels());
  }

  static PackedRows read(Input input) {
    PackedRows rows = PackedRows.read(input, false);
    if (rows.index.numFeatures() < 2) {
      rows.close();
      throw new InvalidInputException(
          input.name() + ": expected columns of user and item beside the rating");
    }
    return rows;
  }

  /** Without a test set of its own a share of the ratings is held out. */
  static Ratings load(
      Input input, @Nullable JavaRDD<ExampleBlock> testSet, LoadOptions options, double testShare) {
    try (PackedRows rows = read(input)) {
      JavaRDD<ExampleBlock> ratings = rows.blocks();
      JavaRDD<ExampleBlock> all = testSet == null ? ratings : ratings.union(testSet);
      int[] users = numbers(input.name(), all, 0, rows.index.numRows());
      int[] items = numbers(input.name(), all, 1, rows.index.numRows());
      // Never destroyed: blocks that an executor takes with it are made again from it.
      Broadcast<int[][]> numbers =
          JavaSparkContext.fromSparkContext(ratings.context())
              .broadcast(new int[][] {users, items});
      long seed = options.seed();
      JavaRDD<ExampleBlock> training =
          ratings.map(block -> twoHot(block, numbers.value(), seed, testShare, false));
      JavaRDD<ExampleBlock> test = null;
      if (testSet != null) {
        test = testSet.map(block -> twoHot(block, numbers.value(), seed, 0, false));
      } else if (testShare > 0) {
        test = ratings.map(block -> twoHot(block, numbers.value(), seed, testShare, true));
      }
      int numFeatures = Math.addExact(users.length, items.length);
      TrainingData data =
          DataLoader.fromRdd(
              training, test, options.withNumFeatures(numFeatures).withScale(Scale.NONE));
      DoubleSummaryStatistics labels = new DoubleSummaryStatistics();
      double squares = 0;
      for (double[] part :
          data.blocks()
              .filter(block -> block.numRows() > 0)
              .map(RatingsLoader::summary)
              .collect()) {
        labels.combine(new DoubleSummaryStatistics((long) part[0], part[1], part[2], part[3]));
        squares += part[4];
      }
      double mean = labels.getAverage();
      double deviation = Math.sqrt(Math.max(0, squares / (double) labels.getCount() - mean * mean));
      return new Ratings(data, users, items, mean, labels.getMin(), labels.getMax(), deviation);
    }
  }

  /** Returns the count, minimum, maximum, sum and sum of squares of the ratings. */
  private static double[] summary(ExampleBlock block) {
    DoubleSummaryStatistics labels =
        IntStream.range(0, block.numRows()).mapToDouble(block::label).summaryStatistics();
    double squares =
        IntStream.range(0, block.numRows()).mapToDouble(row -> Math.pow(block.label(row), 2)).sum();
    return new double[] {
      block.numRows(), labels.getMin(), labels.getMax(), labels.getSum(), squares
    };
  }

  /** The different numbers in a column, ascending. */
  private static int[] numbers(
      String name, JavaRDD<ExampleBlock> ratings, int column, long numRatings) {
    JavaRDD<double[]> parts =
        ratings.mapPartitions(
            blocks -> {
              Set<Double> seen = new HashSet<>();
              blocks.forEachRemaining(
                  block ->
                      IntStream.range(0, block.numRows())
                          .forEach(row -> seen.add(number(block, row, column))));
              return List.of(seen.stream().mapToDouble(Double::doubleValue).sorted().toArray())
                  .iterator();
            });
    double[] found =
        TreeReduction.reduceUnbounded(
            parts, RatingsLoader::union, Double.BYTES * numRatings, TreeReduction.DEFAULT_DEPTH);
    for (double number : found) {
      if (!(number >= Integer.MIN_VALUE
          && number <= Integer.MAX_VALUE
          && number == Math.rint(number))) {
        throw new InvalidInputException(
            "%s: expected users and items that are whole numbers from %s to %s"
                .formatted(name, Integer.MIN_VALUE, Integer.MAX_VALUE));
      }
    }
    return Arrays.stream(found).mapToInt(number -> (int) number).toArray();
  }

  private static double[] union(double[] a, double[] b) {
    return DoubleStream.concat(Arrays.stream(a), Arrays.stream(b)).sorted().distinct().toArray();
  }

  /** What a rating's column says; columns with the value 0 are not stored. */
  static double number(ExampleBlock ratings, int row, int column) {
    for (int k = 0; k < ratings.rowLength(row); k++) {
      if (ratings.columnAt(row, k) == column) {
        return ratings.valueAt(row, k);
      }
    }
    return 0;
  }

  /**
   * A row for each rating that is held out for testing, or for each that is not.
   *
   * @param numbers of the users and of the items
   */
  private static ExampleBlock twoHot(
      ExampleBlock ratings, int[][] numbers, long seed, double testShare, boolean heldOut) {
    int numUsers = numbers[0].length;
    BlockBuilder rows = new BlockBuilder(numUsers + numbers[1].length);
    int[] columns = new int[2];
    double[] ones = {1, 1};
    for (int r = 0; r < ratings.numRows(); r++) {
      int user = (int) number(ratings, r, 0);
      int item = (int) number(ratings, r, 1);
      if (isHeldOut(seed, user, item, testShare) == heldOut) {
        columns[0] = Arrays.binarySearch(numbers[0], user);
        columns[1] = numUsers + Arrays.binarySearch(numbers[1], item);
        RowChecksum.requireUnchanged(columns[0] >= 0 && columns[1] >= numUsers);
        rows.addSparse(ratings.label(r), columns, ones, 2);
      }
    }
    return rows.build();
  }

  static boolean isHeldOut(long seed, int user, int item, double share) {
    long z = seed * 0x9E3779B97F4A7C15L + (((long) user << 32) | Integer.toUnsignedLong(item));
    return (IndexPermutation.mix(z) >>> 11) * 0x1p-53 < share;
  }
}
