package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.LabelRule;
import dev.triptych.core.data.LibsvmParser;
import java.util.Arrays;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DoubleType;
import org.apache.spark.sql.types.StructField;

/**
 * Makes examples of rows in Spark's internal form: a label, a weight, and then doubles, arrays of
 * doubles or vectors, which are concatenated.
 */
final class TableRows implements InputBlocks.RecordParser {
  private static final int LABEL = 0;
  private static final int WEIGHT = 1;

  private final StructField[] fields;
  private final LabelRule.Reader labels;
  private int numFeatures;
  private int numEntries;
  private int[] indices = new int[16];
  private double[] values = new double[16];

  private TableRows(StructField[] fields, LabelRule rule) {
    this.fields = fields;
    this.labels = new LabelRule.Reader(rule);
  }

  /** Reads a table with such columns. */
  static Input input(String name, Dataset<Row> table, LabelRule rule) {
    StructField[] fields = table.schema().fields();
    return new Input(
        name,
        Input.read(table, () -> new TableRows(fields, rule)),
        "column " + fields[LABEL].name(),
        false);
  }

  @Override
  public void add(InternalRow row, BlockBuilder rows) {
    double raw = row.isNullAt(LABEL) ? Double.NaN : row.getDouble(LABEL);
    double label = labels.read(raw);
    if (Double.isNaN(label)) {
      throw refuse(LABEL, labels.expected(raw), raw);
    }
    numEntries = 0;
    int offset = 0;
    for (int c = WEIGHT + 1; c < fields.length; c++) {
      offset += addColumn(row, c, offset);
    }
    numFeatures = Math.max(numFeatures, offset);
    rows.addSparse(label, indices, values, numEntries);
    rows.weigh(row.getDouble(WEIGHT));
  }

  /** Returns the number of features that the column holds. */
  private int addColumn(InternalRow row, int c, int offset) {
    DataType type = fields[c].dataType();
    if (row.isNullAt(c) || type instanceof DoubleType) {
      addValue(c, offset, row.isNullAt(c) ? Double.NaN : row.getDouble(c));
      return 1;
    }
    // A vector is stored as (type, size, indices, values); a dense one has no indices.
    InternalRow vector = type instanceof ArrayType ? null : row.getStruct(c, 4);
    ArrayData stored = vector == null ? row.getArray(c) : vector.getArray(3);
    ArrayData places = vector == null || vector.isNullAt(2) ? null : vector.getArray(2);
    for (int k = 0; k < stored.numElements(); k++) {
      addValue(c, offset + (places == null ? k : places.getInt(k)), stored.getDouble(k));
    }
    return vector == null || places == null ? stored.numElements() : vector.getInt(1);
  }

  private void addValue(int c, int feature, double value) {
    if (!(Math.abs(value) <= LibsvmParser.MAX_VALUE)) {
      throw refuse(c, LibsvmParser.expected(value, "expected a finite number"), value);
    }
    if (value != 0) {
      if (numEntries == indices.length) {
        indices = Arrays.copyOf(indices, 2 * numEntries);
        values = Arrays.copyOf(values, 2 * numEntries);
      }
      indices[numEntries] = feature;
      values[numEntries++] = value;
    }
  }

  private InvalidInputException refuse(int c, String expected, double got) {
    return InvalidInputException.at(
        "column " + fields[c].name(), expected, Double.isNaN(got) ? "null" : String.valueOf(got));
  }

  @Override
  public int numFeatures() {
    return numFeatures;
  }

  @Override
  public double negativeLabel() {
    return labels.negative();
  }
}
