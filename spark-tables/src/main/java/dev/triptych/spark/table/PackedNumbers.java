package dev.triptych.spark.table;

import dev.triptych.spark.read.FileFormat;
import dev.triptych.spark.read.InternalRows;
import dev.triptych.spark.read.RawTable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.commons.lang3.ArrayUtils;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.FlatMapFunction;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeArrayData;
import org.apache.spark.sql.catalyst.expressions.UnsafeProjection;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.jspecify.annotations.Nullable;

/**
 * Makes a table narrow: each run of consecutive numeric features becomes one array, with its gaps
 * filled. Spark's planning time grows faster than the number of columns in a query.
 */
final class PackedNumbers implements FlatMapFunction<Iterator<InternalRow>, InternalRow> {
  /** Holds a whole input row as bytes, for {@link #unpacked}. */
  static final String INPUT_ROW = "triptych_row";

  private static final long serialVersionUID = 1L;

  private final StructType input;
  private final NumberReader reader;
  private final int[] kept;
  private final int[][] fieldsByRun;
  private final double[][] meansByRun;
  private final double[][][] markersByRun;
  private final boolean keepsRow;

  private PackedNumbers(
      StructType input,
      MatchedTable matched,
      List<Integer> others,
      List<int[]> runs,
      boolean keepsRow) {
    this.input = input;
    this.reader = matched.table().numberReader();
    this.kept = others.stream().mapToInt(c -> input.fieldIndex(RawTable.column(c))).toArray();
    this.fieldsByRun = new int[runs.size()][];
    this.meansByRun = new double[runs.size()][];
    this.markersByRun = new double[runs.size()][][];
    for (int k = 0; k < runs.size(); k++) {
      fieldsByRun[k] =
          Arrays.stream(runs.get(k))
              .map(f -> input.fieldIndex(RawTable.column(matched.sources().get(f))))
              .toArray();
      meansByRun[k] =
          Arrays.stream(runs.get(k))
              .mapToDouble(f -> matched.schema().features().get(f).mean())
              .toArray();
      markersByRun[k] =
          Arrays.stream(runs.get(k))
              .mapToObj(f -> matched.schema().features().get(f).rules().markers())
              .map(markers -> markers.stream().mapToDouble(marker -> marker).toArray())
              .toArray(double[][]::new);
    }
    this.keepsRow = keepsRow;
  }

  /** Returns whether a feature is numeric and shares the array of the one before it. */
  static boolean continuesRun(InputSchema schema, int f) {
    return f > 0 && isNumeric(schema, f) && isNumeric(schema, f - 1);
  }

  /**
   * Returns the columns {@code others} unchanged, and each run under the {@link
   * EncodingStages#input} name of its first feature.
   *
   * @param keepsRow whether to add {@link #INPUT_ROW}
   */
  static Dataset<Row> of(
      Dataset<Row> rows, MatchedTable matched, List<Integer> others, boolean keepsRow) {
    List<int[]> runs = runs(matched.schema());
    if (runs.isEmpty() && !keepsRow) {
      return rows;
    }
    Stream<Integer> numeric =
        runs.stream().flatMapToInt(Arrays::stream).mapToObj(matched.sources()::get);
    // Other formats can skip the columns that are not selected.
    Dataset<Row> read =
        keepsRow || matched.table().raw().format() == FileFormat.CSV
            ? rows
            : rows.select(
                Stream.concat(others.stream(), numeric)
                    .distinct()
                    .map(c -> functions.col(RawTable.column(c)))
                    .toArray(Column[]::new));
    PackedNumbers packer = new PackedNumbers(read.schema(), matched, others, runs, keepsRow);
    List<StructField> fields = new ArrayList<>();
    Arrays.stream(packer.kept).forEach(index -> fields.add(packer.input.fields()[index]));
    for (int[] run : runs) {
      fields.add(
          DataTypes.createStructField(
              EncodingStages.input(run[0]),
              DataTypes.createArrayType(DataTypes.DoubleType, false),
              false));
    }
    fields.add(DataTypes.createStructField(INPUT_ROW, DataTypes.BinaryType, true));
    return InternalRows.toTable(
        rows.sparkSession(),
        InternalRows.of(read).mapPartitions(packer),
        DataTypes.createStructType(fields));
  }

  /** Replaces the first column, which is {@link #INPUT_ROW}, by the columns of the raw table. */
  static Dataset<Row> unpacked(Dataset<Row> table, RawTable raw) {
    StructField[] own = raw.records().schema().fields();
    StructField[] added = table.schema().fields();
    int width = raw.width();
    StructField[] fields = new StructField[width + added.length - 1];
    Arrays.setAll(
        fields,
        c ->
            c < width
                ? DataTypes.createStructField(
                    raw.names().get(c), own[c].dataType(), true, own[c].metadata())
                : added[c - width + 1]);
    int numOwn = own.length;
    JavaRDD<InternalRow> rows =
        InternalRows.of(table)
            .map(
                row -> {
                  byte[] bytes = row.getBinary(0);
                  UnsafeRow cells = new UnsafeRow(numOwn);
                  cells.pointTo(bytes, bytes.length);
                  Object[] values = new Object[fields.length];
                  Arrays.setAll(
                      values,
                      c ->
                          c < width
                              ? value(cells, c, fields[c])
                              : value(row, c - width + 1, fields[c]));
                  return new GenericInternalRow(values);
                });
    return InternalRows.toTable(table.sparkSession(), rows, new StructType(fields));
  }

  @Override
  public Iterator<InternalRow> call(Iterator<InternalRow> rows) {
    return IteratorUtils.transformedIterator(rows, this::pack);
  }

  private InternalRow pack(InternalRow row) {
    StructField[] fields = input.fields();
    Object[] values = new Object[kept.length + fieldsByRun.length + 1];
    for (int k = 0; k < kept.length; k++) {
      values[k] = value(row, kept[k], fields[kept[k]]);
    }
    for (int k = 0; k < fieldsByRun.length; k++) {
      double[] numbers = new double[fieldsByRun[k].length];
      for (int j = 0; j < numbers.length; j++) {
        double number = reader.read(value(row, fieldsByRun[k][j], fields[fieldsByRun[k][j]]));
        boolean isGap = Double.isNaN(number) || ArrayUtils.contains(markersByRun[k][j], number);
        numbers[j] = isGap ? meansByRun[k][j] : number;
      }
      values[kept.length + k] = UnsafeArrayData.fromPrimitiveArray(numbers);
    }
    if (keepsRow) {
      values[values.length - 1] =
          (row instanceof UnsafeRow unsafe ? unsafe : UnsafeProjection.create(input).apply(row))
              .getBytes();
    }
    return new GenericInternalRow(values);
  }

  private static @Nullable Object value(InternalRow row, int index, StructField field) {
    return row.isNullAt(index) ? null : row.get(index, field.dataType());
  }

  private static List<int[]> runs(InputSchema schema) {
    int size = schema.features().size();
    return IntStream.range(0, size)
        .filter(f -> isNumeric(schema, f) && !continuesRun(schema, f))
        .mapToObj(
            first ->
                IntStream.iterate(first, f -> f < size && isNumeric(schema, f), f -> f + 1)
                    .toArray())
        .toList();
  }

  private static boolean isNumeric(InputSchema schema, int f) {
    return schema.features().get(f).kind() == FeatureColumn.Kind.NUMERIC;
  }
}
