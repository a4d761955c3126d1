package dev.triptych.spark.ids;

import static dev.triptych.core.InvalidInputException.require;
import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.struct;
import static org.apache.spark.sql.functions.udf;

import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.Id;
import dev.triptych.core.data.IdMap;
import dev.triptych.core.family.fm.EmbeddingTable;
import dev.triptych.core.plan.CostModel;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.read.InternalRows;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.catalyst.CatalystTypeConverters;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import scala.Function1;
import scala.Tuple2;

/**
 * The weights of a factorization machine on IDs. The driver keeps and broadcasts a table of up to
 * {@link CostModel#MAX_COLLECTED_WEIGHTS}, or of fewer if its IDs outweigh them. Of a larger one it
 * has only the head: the shared entries and the numeric features. Thread-safe.
 */
public final class Embeddings implements Serializable {
  private static final long serialVersionUID = 1L;

  /** An ID and its count take about the room of this many weights. */
  private static final int KEY_WEIGHTS = 8;

  /**
   * All of a model but its entries.
   *
   * @param columns the ID columns of the fit, followed by that of the numeric features, if any
   * @param width the linear weight and the factors of an entry
   * @param scaling of the numeric features
   */
  public record Header(
      List<String> columns,
      int numIdColumns,
      long numEntries,
      int width,
      double intercept,
      FeatureScaling scaling)
      implements Serializable {
    public Header {
      columns = List.copyOf(columns);
    }

    boolean fitsDriver() {
      return numEntries * Math.max(width, KEY_WEIGHTS) < CostModel.MAX_COLLECTED_WEIGHTS;
    }

    public boolean hasFeatures() {
      return columns.size() > numIdColumns;
    }
  }

  private final Header header;
  private final EmbeddingTable onDriver;

  // All entries, unless the driver has them.

  private transient @Nullable JavaRDD<EmbeddingTable> pieces;
  private transient @Nullable Path folder;

  // Kept for later queries, which reuse the broadcast and the shuffle's files.
  private transient @Nullable JavaRDD<EmbeddingTable> buckets;
  private transient @Nullable Tuple2<SparkContext, Broadcast<EmbeddingTable>> broadcast;

  Embeddings(Header header, EmbeddingTable onDriver) {
    this.header = header;
    this.onDriver = onDriver;
  }

  /** Copies the IDs to the driver, or a large table to the executors' disks; a Spark job. */
  static Embeddings of(
      SparkSession spark, Header header, EmbeddingTable head, JavaRDD<EmbeddingTable> ids) {
    if (header.fitsDriver()) {
      List<EmbeddingTable> all = new ArrayList<>(List.of(head));
      Collect.forEach(ids, all::add);
      return new Embeddings(header, EmbeddingTable.concat(all, header.width));
    }
    JavaSparkContext context = JavaSparkContext.fromSparkContext(spark.sparkContext());
    JavaRDD<EmbeddingTable> pieces = stored(ids).union(context.parallelize(List.of(head), 1));
    return new Embeddings(header, head).storedIn(pieces, null);
  }

  /** Nothing can recompute the pieces, so a cluster keeps them on the disks of two executors. */
  private static JavaRDD<EmbeddingTable> stored(JavaRDD<EmbeddingTable> source) {
    // A checkpoint keeps its own function, and the source's may refer to a destroyed broadcast.
    JavaRDD<EmbeddingTable> pieces = source.map(piece -> piece);
    SparkContext spark = pieces.context();
    boolean hasPeers = !spark.isLocal() && spark.getExecutorIds().size() > 1;
    pieces.setName("embeddings");
    pieces.persist(hasPeers ? StorageLevel.DISK_ONLY_2() : StorageLevel.DISK_ONLY());
    pieces.rdd().localCheckpoint();
    try {
      WatchedJob.run(
          JavaSparkContext.fromSparkContext(spark), "copying the embeddings", pieces::count);
    } catch (Exception e) { // Spark throws checked exceptions without declaring them.
      pieces.unpersist(false);
      throw e;
    }
    return pieces;
  }

  /**
   * Returns the entries that are no IDs with these counts: the numeric features, as IDs of one more
   * column, and then the shared ones.
   */
  public static IdMap headIds(int numNumeric, long[] counts) {
    IdMap head = new IdMap(counts.length);
    int numColumns = counts.length - numNumeric;
    Id key = new Id();
    for (int k = 0; k < counts.length; k++) {
      head.setNumber(
          head.add(k < numNumeric ? key.setInteger(numColumns, k) : key.setShared(k - numNumeric)),
          counts[k]);
    }
    return head;
  }

  /**
   * Sets where all entries of a large table are, and returns this.
   *
   * @param savedIn null if only the executors have them
   */
  synchronized Embeddings storedIn(JavaRDD<EmbeddingTable> asPieces, @Nullable Path savedIn) {
    folder = savedIn;

    pieces = asPieces;
    buckets = null;
    return this;
  }

  synchronized boolean isReadFrom(Path path) {
    return path.equals(folder);
  }

  public Header header() {
    return header;
  }

  /** Returns one row for each entry. */
  public synchronized Dataset<Row> toRows(SparkSession spark) {
    if (!header.fitsDriver()) {
      return EmbeddingRows.toRows(spark, present(pieces), header.columns);
    }
    Broadcast<EmbeddingTable> table = broadcast(spark);
    int size = EmbeddingRows.pieceSize(header.width);
    int[][] groups = GroupedRdd.consecutive(onDriver.size(), size);
    JavaRDD<EmbeddingTable> parts =
        JavaSparkContext.fromSparkContext(spark.sparkContext())
            .parallelize(
                IntStream.range(0, groups.length).boxed().toList(),
                Math.min(groups.length, spark.sparkContext().defaultParallelism()))
            .map(
                part -> {
                  int end = Math.min(table.value().size(), (part + 1) * size);
                  return table.value().pick(IntStream.range(part * size, end).toArray());
                });
    return EmbeddingRows.toRows(spark, parts, header.columns);
  }

  /** Adds a column of scores to rows with these columns. */
  public Dataset<Row> score(Dataset<?> dataset, IdColumns columns, String scoreCol) {
    Column input = struct(columns.selection().toArray(Column[]::new));
    Broadcast<EmbeddingTable> table = broadcast(dataset.sparkSession());
    if (header.fitsDriver()) {
      DataType type = dataset.select(input).schema().fields()[0].dataType();
      Score score = new Score(type, columns, header, table);
      return dataset.withColumn(scoreCol, udf(score, DataTypes.DoubleType).apply(input));
    }
    require(
        !dataset.isStreaming(),
        "a model of %,d weights is joined with its rows, so it cannot score a stream directly; call transform in foreachBatch",
        header.numEntries * header.width);
    String inputCol = scoreCol + "_input";
    Dataset<Row> keyed = dataset.select(col("*"), input.as(inputCol));
    JavaRDD<InternalRow> scored =
        new JoinedScores(keyed.schema(), columns, header, table)
            .of(InternalRows.of(keyed), buckets());
    return InternalRows.toTable(
            dataset.sparkSession(), scored, keyed.schema().add(scoreCol, DataTypes.DoubleType))
        .drop(inputCol);
  }

  private synchronized Broadcast<EmbeddingTable> broadcast(SparkSession session) {
    SparkContext spark = session.sparkContext();
    if (broadcast == null || broadcast._1() != spark) {
      broadcast = new Tuple2<>(spark, JavaSparkContext.fromSparkContext(spark).broadcast(onDriver));
    }
    return broadcast._2();
  }

  private synchronized JavaRDD<EmbeddingTable> buckets() {
    if (buckets == null) {
      JavaRDD<EmbeddingTable> all = present(pieces);
      long needed =
          1 + header.numEntries * (header.width + KEY_WEIGHTS) / CostModel.MAX_COLLECTED_WEIGHTS;
      int count = (int) Math.max(needed, all.context().defaultParallelism());
      buckets =
          IdDictionary.shuffled(
              GroupedRdd.mapPartitions(
                  all, (p, own) -> GroupedRdd.flatMap(own, piece -> cut(piece, count))),
              count);
    }
    return buckets;
  }

  private static Iterator<Tuple2<Integer, EmbeddingTable>> cut(EmbeddingTable piece, int count) {
    int[][] positions = piece.counts().buckets(count);
    return IntStream.range(0, count)
        .filter(b -> positions[b].length > 0)
        .mapToObj(b -> new Tuple2<>(b, piece.pick(positions[b])))
        .iterator();
  }

  private static <T> T present(@Nullable T distributed) {
    if (distributed == null) {
      throw new IllegalStateException(
          "a large model on IDs loses its table when it is serialized; save and load it instead");
    }
    return distributed;
  }

  private static final class Score implements UDF1<Row, Double> {
    private static final long serialVersionUID = 1L;

    private final DataType type;
    private final IdColumns columns;
    private final Header header;
    private final Broadcast<EmbeddingTable> table;
    private transient @Nullable Function1<Object, Object> toInternal;

    Score(DataType type, IdColumns columns, Header header, Broadcast<EmbeddingTable> table) {
      this.type = type;
      this.columns = columns;
      this.header = header;
      this.table = table;
    }

    @Override
    public Double call(Row input) {
      if (toInternal == null) {
        toInternal = CatalystTypeConverters.createToCatalystConverter(type);
      }
      return new EmbeddingScorer(columns, header, table.value(), table.value())
          .score((InternalRow) toInternal.apply(input));
    }
  }
}
