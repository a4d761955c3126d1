package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.spark.data.DataSource;
import dev.triptych.spark.data.InputLoader;
import dev.triptych.spark.files.UrlPasswords;
import dev.triptych.spark.model.TopLists;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.ReadOptions;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Writes each user's best items from a saved matrix factorization. */
@Command(
    name = "recommend",
    description = "Write each user's best new items from a model of --problem mf.")
final class RecommendCommand extends ServingCommand {

  @Option(
      names = "--top",
      paramLabel = "K",
      description = "Items per user (default: ${DEFAULT-VALUE}).")
  int top = 10;

  @Option(
      names = "--users",
      split = ",",
      paramLabel = "ID",
      description = "Only these users; unknown ones get the most popular items (default: all).")
  List<String> users = List.of();

  @Option(
      names = "--data",
      paramLabel = "PATH",
      description =
          "Only the users in these files or in table:NAME: a column named as in training, or a plain list.")
  @Nullable String data;

  @Option(
      names = "--items",
      paramLabel = "PATH",
      description =
          "Only recommend the items in these files or in table:NAME, given as for --data.")
  @Nullable String items;

  @Option(
      names = "--history",
      paramLabel = "PATH",
      description =
          "Recommend for the users of these rows, which are like the training data, from those rows alone.")
  @Nullable String history;

  @Override
  Job prepare(Location folder, ReadOptions reading) throws IOException {
    require(top >= 1, "--top: expected at least 1, got %d", top);
    require(
        data == null || users.isEmpty(), "--users: expected either --users or --data, got both");
    require(
        history == null || (data == null && users.isEmpty()),
        "--history: names the users itself; omit --users and --data");

    SavedInteractions saved = SavedInteractions.find(folder);
    Location weights = saved.weights(mode);
    UserHistory solver = history == null ? null : UserHistory.of(saved);
    return (session, target, notes) -> {
      notes.add("Model", weights.toString());
      ALSModel als = ModelFiles.reading(weights, () -> ALSModel.load(weights.url()));
      Dataset<Row> asked =
          solver == null
              ? savedUsers(session, als, saved, reading, notes)
              : solver.users(
                  session, als, DataSource.of(Objects.requireNonNull(history)), reading, notes);
      Row counts = asked.selectExpr("count(*)", "count_if(features IS NULL)").first();
      notes.add("Users", String.format(Locale.ROOT, "%,d", counts.getLong(0)));
      if (counts.getLong(1) > 0) {
        notes.add(
            "Unknown",
            InputNotes.count(counts.getLong(1), "user") + ", given the most popular items");
      }
      Dataset<Row> offered = saved.table(session, "items");
      if (items != null) {
        Dataset<Row> named =
            InputLoader.users(session, DataSource.of(items), reading, saved.itemColumn(), notes);
        offered =
            new KnownNames(offered).matched(named).filter("id IS NOT NULL").drop("key", "match");
        long count = offered.count();
        require(
            count > 0,
            "--items: expected an item that the model knows, got none in %s",
            UrlPasswords.hidden(items));
        notes.add("Items", String.format(Locale.ROOT, "%,d that the model knows", count));
      }
      print(notes);
      write(lists(asked, als, saved, offered), target);
      out().println();
      out().println("Recommendations: " + target);
    };
  }

  /** Returns the users to recommend for, with their saved factors. */
  private Dataset<Row> savedUsers(
      SparkSession session,
      ALSModel als,
      SavedInteractions saved,
      ReadOptions reading,
      InputNotes notes) {
    Dataset<Row> given =
        data != null
            ? InputLoader.users(session, DataSource.of(data), reading, saved.userColumn(), notes)
            : users.isEmpty() ? null : session.createDataset(users, Encoders.STRING()).toDF();
    Dataset<Row> known = saved.table(session, "users");
    return TopLists.joined(
        given == null
            ? known.withColumnRenamed("name", "key")
            : new KnownNames(known).matched(given),
        als.userFactors());
  }

  private Dataset<Row> lists(
      Dataset<Row> asked, ALSModel als, SavedInteractions saved, Dataset<Row> offered) {
    Dataset<Row> factors = als.itemFactors().join(offered.select("id"), "id", "left_semi");
    Dataset<Row> sorted =
        asked
            .repartitionByRange(
                asked.sparkSession().sparkContext().defaultParallelism(),
                functions.col("id"),
                functions.col("key"))
            .sortWithinPartitions("id", "key");
    List<String> names = List.of(saved.userColumn(), saved.itemColumn());
    UnaryOperator<String> free =
        name -> names.stream().anyMatch(name::equalsIgnoreCase) ? "triptych_" + name : name;
    return TopLists.exploded(TopLists.of(sorted, factors, offered, top))
        .join(functions.broadcast(offered.selectExpr("id AS item", "name")), "item")
        .select("key", "name", "rank", "score")
        .toDF(names.get(0), names.get(1), free.apply("rank"), free.apply("score"));
  }
}
