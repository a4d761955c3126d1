package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadFailure;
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
 * Ratings as examples: a row stores two ones, at its user and, behind all users, at its item.
 *
 * @param data training and test examples, the rating being the label
 * @param users their numbers in the file, ascending; user u is feature u
 * @param items the same; item i is feature {@code users.length + i}
 * @param mean of the training ratings, like the minimum, the maximum and the standard deviation
 */
@SuppressWarnings("ArrayRecordComponent")
public record Ratings(
    TrainingData data,
    int[] users,
    int[] items,
    double mean,
    double min,
    double max,
    double deviation) {
  /** Returns the factorization whose features are these users and items. */
  public FactorizationMachine model(int rank, boolean hasBiases, double initialScale) {
    return FactorizationMachine.ofRatings(
        users.length, items.length, rank, hasBiases, hasBiases ? mean : 0, initialScale);
  }

  /**
   * Loads a table with the columns user, item and rating, and any other such table as the test set.
   *
   * @throws InvalidInputException if a user or an item is no whole number in the range of an int
   */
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
    Dataset<Row> rows =
        raw.rows().select(number(raw, 2), functions.lit(1.0), number(raw, 0), number(raw, 1));
    return TableRows.input("table", rows, options.labels());
  }

  private static Column number(RawTable raw, int column) {
    return functions.col(RawTable.column(column)).try_cast("double").as(raw.shownName(column));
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
          data.blocks().filter(block -> block.numRows() > 0).map(Ratings::summary).collect()) {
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
        TreeReduction.reduce(
            parts, Ratings::union, Double.BYTES * numRatings, TreeReduction.DEFAULT_DEPTH);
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

  /** Which ratings are held out for testing depends only on the seed, the user and the item. */
  static boolean isHeldOut(long seed, int user, int item, double share) {
    long z = seed * 0x9E3779B97F4A7C15L + (((long) user << 32) | Integer.toUnsignedLong(item));
    return (IndexPermutation.mix(z) >>> 11) * 0x1p-53 < share;
  }
}
