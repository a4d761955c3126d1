package dev.triptych.spark.ids;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.Id;
import dev.triptych.core.data.IdMap;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Iterator;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.ml.linalg.SparseVector;
import org.apache.spark.sql.catalyst.InternalRow;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive input rows with a dictionary of their own, so that only distinct IDs are shuffled and
 * the input is read once. Immutable; a plain class, for Kryo.
 */
public final class IdChunk implements Serializable {
  private static final long serialVersionUID = 1L;
  private static final int MAX_VALUES = 1 << 20;
  private static final int MAX_TEXT_BYTES = 1 << 24;

  /** The rows that have each ID. */
  final IdMap counts;

  /** The labels, weights and numeric features. */
  private final ExampleBlock numbers;

  // Row r has the IDs at the positions codes[offsets[r]..offsets[r + 1]).
  private final int[] offsets;
  private final int[] codes;

  private IdChunk(IdMap counts, ExampleBlock numbers, int[] offsets, int[] codes) {
    this.counts = counts;
    this.numbers = numbers;
    this.offsets = offsets;
    this.codes = codes;
  }

  /** Returns the rows that have each ID of some chunks. */
  public static IdMap counts(Iterator<IdChunk> chunks) {
    IdMap all = new IdMap(0);
    chunks.forEachRemaining(chunk -> all.addAll(chunk.counts));
    return all;
  }

  /** Returns the labels, weights and numeric features. */
  public ExampleBlock numbers() {
    return numbers;
  }

  /** Encodes the rows by a dictionary. Other IDs get the feature of their column's shared entry. */
  public ExampleBlock encode(
      IdMap features, IntUnaryOperator shared, int numFeatures, Change change) {
    int[] featureOf = features.findAll(counts);
    Id key = new Id();
    Arrays.setAll(
        featureOf,
        k ->
            featureOf[k] < 0
                ? shared.applyAsInt(counts.keyAt(k, key).column())
                : (int) features.numberAt(featureOf[k]));
    return encode(featureOf, numFeatures, change);
  }

  /**
   * Returns the rows with a feature for each ID.
   *
   * @param change of the labels, weights and numeric features
   */
  public ExampleBlock encode(ToIntFunction<Id> feature, int numFeatures, Change change) {
    Id key = new Id();
    int[] featureOf = new int[counts.size()];
    Arrays.setAll(featureOf, k -> feature.applyAsInt(counts.keyAt(k, key)));
    return encode(featureOf, numFeatures, change);
  }

  private ExampleBlock encode(int[] featureOf, int numFeatures, Change change) {
    ExampleBlock rest = change.apply(numbers);
    int numRows = rest.numRows();
    int[] starts = new int[numRows + 1];
    int[] columns = new int[Math.toIntExact(codes.length + rest.numStored())];
    double[] values = rest.numStored() == 0 ? null : new double[columns.length];
    double[] labels = new double[numRows];
    double[] weights = new double[numRows];
    int end = 0;
    for (int r = 0; r < numRows; r++) {
      for (int k = 0; values != null && k < rest.rowLength(r); k++) {
        columns[end] = rest.columnAt(r, k);
        values[end++] = rest.valueAt(r, k);
      }
      int first = end;
      for (int k = offsets[r]; k < offsets[r + 1]; k++) {
        columns[end++] = featureOf[codes[k]];
      }
      end = IdColumns.distinct(columns, first, end);
      if (values != null) {
        Arrays.fill(values, first, end, 1);
      }
      starts[r + 1] = end;
      labels[r] = rest.label(r);
      weights[r] = rest.weight(r);
    }
    return ExampleBlock.sparse(
            numFeatures,
            labels,
            starts,
            end == columns.length ? columns : Arrays.copyOf(columns, end),
            values == null ? null : Arrays.copyOf(values, end))
        .withWeights(weights);
  }

  /** Changes everything of some rows but their IDs. */
  public interface Change extends Serializable {
    ExampleBlock apply(ExampleBlock numbers);
  }

  /**
   * Reads rows of IDs, features, a label and a weight. Rows of weight 0 are left out.
   *
   * @param isBinary whether the labels must be 0 or 1
   */
  public record Reader(IdColumns columns, String labelCol, boolean isBinary)
      implements Serializable {
    /** Returns the chunks of a partition, none of which is empty. */
    public Iterator<IdChunk> read(Iterator<InternalRow> rows) {
      IdMap ids = new IdMap(0);
      return Chunks.of(rows, all -> new Builder(this, ids).fill(all));
    }

    private double label(InternalRow row) {
      int at = columns.numFields();
      double label = row.isNullAt(at) ? Double.NaN : row.getDouble(at);
      if (isBinary ? label != 0 && label != 1 : !Double.isFinite(label)) {
        String expected = isBinary ? "the labels 0 and 1" : "finite labels";
        throw invalid("column " + labelCol, expected, row, at);
      }
      return label;
    }

    private double weight(InternalRow row) {
      int at = columns.numFields() + 1;
      double weight = row.isNullAt(at) ? Double.NaN : row.getDouble(at);
      if (!(weight >= 0 && Double.isFinite(weight))) {
        throw invalid("weightCol", "finite weights of 0 or more", row, at);
      }
      return weight;
    }

    private static InvalidInputException invalid(
        String place, String expected, InternalRow row, int at) {
      String got = row.isNullAt(at) ? "null" : String.valueOf(row.getDouble(at));
      return new InvalidInputException(place + ": expected " + expected + ", got " + got);
    }
  }

  private static final class Builder implements Consumer<Id> {
    private final Reader reader;
    private final IdMap ids;
    private final BlockBuilder numbers = new BlockBuilder(0);
    private int[] codes = new int[1 << 12];
    private int end;

    // The IDs whose codes follow the end, once a tile of them has been looked up.
    private final Id[] waiting = Stream.generate(Id::new).limit(IdMap.TILE).toArray(Id[]::new);
    private final long[] hashes = new long[IdMap.TILE];
    private int numWaiting;

    /** Reuses the room of a map. */
    Builder(Reader reader, IdMap ids) {
      this.reader = reader;
      this.ids = ids;
      ids.clear();
    }

    @Override
    public void accept(Id key) {
      hashes[numWaiting] = key.hash();
      waiting[numWaiting++].set(key);
      if (numWaiting == waiting.length) {
        lookUp();
      }
    }

    private void lookUp() {
      if (end + numWaiting > codes.length) {
        codes = Arrays.copyOf(codes, 2 * codes.length);
      }
      ids.prefetch(hashes, numWaiting);
      for (int k = 0; k < numWaiting; k++) {
        codes[end++] = ids.add(waiting[k]);
      }
      numWaiting = 0;
    }

    @Nullable IdChunk fill(Iterator<InternalRow> rows) {
      IntStream.Builder offsets = IntStream.builder().add(0);
      boolean mayRepeat = reader.columns.hasArrays();
      Id key = new Id();
      while (!isFull() && rows.hasNext()) {
        InternalRow row = rows.next();
        if (addNumbers(row)) {
          int first = end + numWaiting;
          reader.columns.forEach(row, key, this);
          if (mayRepeat) {
            lookUp();
            end = IdColumns.distinct(codes, first, end);
          }
          offsets.add(end + numWaiting);
        }
      }
      lookUp();
      return numbers.numRows() == 0 ? null : build(offsets.build().toArray());
    }

    private boolean isFull() {
      return end + numbers.numEntries() + numbers.numRows() >= MAX_VALUES
          || ids.numTextBytes() >= MAX_TEXT_BYTES;
    }

    private boolean addNumbers(InternalRow row) {
      double label = reader.label(row);
      double weight = reader.weight(row);
      if (weight == 0) {
        return false;
      }
      SparseVector features =
          reader.columns.features(row, numbers.numRows() == 0 ? -1 : numbers.numFeatures());
      if (features == null) {
        numbers.addSparse(label, codes, new double[0], 0);
      } else {
        numbers.widen(features.size());
        numbers.addSparse(label, features.indices(), features.values(), features.indices().length);
      }
      numbers.weigh(weight);
      return true;
    }

    private IdChunk build(int[] offsets) {
      IdMap counts = ids.pick(IntStream.range(0, ids.size()).toArray()); // Drops the spare room.
      for (int k = 0; k < end; k++) {
        counts.setNumber(codes[k], counts.numberAt(codes[k]) + 1);
      }
      return new IdChunk(counts, numbers.drain(), offsets, Arrays.copyOf(codes, end));
    }
  }

  /** What some chunks have besides their IDs. A plain class, for Kryo. */
  public static final class Summary implements Serializable {
    private static final long serialVersionUID = 1L;

    private final FeatureStatistics labels = new FeatureStatistics(1);
    private FeatureStatistics features = new FeatureStatistics(0);
    long numKeyBytes;

    /** Summarizes the chunks of a partition. */
    public static Summary of(Iterator<IdChunk> chunks, IdColumns columns) {
      Summary all = new Summary();
      while (chunks.hasNext()) {
        IdChunk chunk = chunks.next();
        Summary own = new Summary();
        own.labels.addLabels(chunk.numbers);
        own.features = new FeatureStatistics(chunk.numbers.numFeatures());
        own.features.add(chunk.numbers);
        own.numKeyBytes = (long) IdDictionary.KEY_BYTES * chunk.counts.size();
        own.numKeyBytes += chunk.counts.numTextBytes();
        all.merge(own, columns);
      }
      return all;
    }

    /** Adds other rows, whose vectors must have the same size, and returns this. */
    public Summary merge(Summary other, IdColumns columns) {
      if (labels.numRows() == 0) {
        features = other.features;
      } else if (other.labels.numRows() > 0) {
        requireSizeIn(other, columns);
        features.merge(other.features);
      }
      labels.merge(other.labels);
      numKeyBytes += other.numKeyBytes;
      return this;
    }

    /** Refuses other rows whose vectors have another size. */
    public void requireSizeIn(Summary other, IdColumns columns) {
      columns.requireSize(features.numFeatures(), other.features.numFeatures());
    }

    public FeatureStatistics labels() {
      return labels;
    }

    public FeatureStatistics features() {
      return features;
    }
  }
}
