package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.training.TrainingRun;
import dev.triptych.report.RunsFile;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.ui.SparkUI;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import scala.Option;

/**
 * The main job: trains one problem in several modes, one after the other, and writes the report.
 */
@Command(name = "compare", description = "Train one problem in several modes and write the report.")
class CompareCommand extends Subcommand {
  @Mixin final TrainingOptions options;

  CompareCommand() {
    this(true);
  }

  /**
   * @param compares as in {@link TrainingOptions}
   */
  CompareCommand(boolean compares) {
    options = new TrainingOptions(compares);
  }

  /** Trains on a session of its own and leaves the results in a folder. */
  @Override
  public Integer call() throws IOException {
    if (options.helpAll) {
      spec.commandLine().usage(out());
      return ExitStatus.OK;
    }
    options.check();
    options.run.hasDefaultWorkers =
        options.run.workers == RunOptions.DEFAULT_WORKERS
            && !spec.commandLine().getParseResult().hasMatchedOption("--workers");
    require(
        options.compares || Variant.all(options).size() == options.run.seeds,
        "%s: train performs a single run; use compare for several",
        options.modes.size() > 1
            ? "--modes"
            : options.modes.contains(Mode.ASYNC) ? "--transport" : "--gossip-algorithm");
    try (ResultFolder folder = ResultFolder.claim(options.out, options.spark.settings.conf());
        SparkSession spark = options.openSpark()) {
      options.checkShared(spark, folder);
      if (spark.sparkContext().deployMode().equals("cluster") && !folder.local().isAbsolute()) {
        Triptych.complain(
            err(),
            "warning: --out: in cluster mode the driver's working folder is deleted with the application; use a URL such as hdfs:///...");
      }
      LoadedProblem loaded = options.load(spark);
      out().println(loaded.inWords());
      print(loaded.notes());
      List<LiveRun> live = new CopyOnWriteArrayList<>();
      Option<SparkUI> ui = spark.sparkContext().ui();
      if (ui.isDefined()) {
        out().println("Live: " + TrainingTab.attach(ui.get(), live));
      }
      VariantTrainer trainer = new VariantTrainer(options, trainers(), loaded, folder.target());
      Results results = train(trainer, live, folder);
      results.print(out());
      if (options.compares && options.run.workers > 1 && !options.run.isSimulated) {
        results.addCosts();
      }
      return results.status();
    }
  }

  /** Who trains. */
  Trainers trainers() {
    return Trainers.onSpark();
  }

  /** Where, for the report. */
  RunsFile.Environment environment(SparkContext spark) {
    return new RunsFile.Environment(spark.master(), spark.defaultParallelism());
  }

  /** For a session that is there already, and stays. */
  LoadedProblem load(SparkSession spark) {
    options.check();
    return options.load(spark);
  }

  /** Trains all variants and forgets the data; writes nothing. */
  final RunsFile runs(LoadedProblem loaded) {
    VariantTrainer trainer = new VariantTrainer(options, trainers(), loaded, null);
    try {
      return train(trainer, new CopyOnWriteArrayList<>(), null).file();
    } finally {
      trainer.unpersist();
    }
  }

  private Results train(VariantTrainer trainer, List<LiveRun> live, @Nullable ResultFolder folder) {
    Results results =
        new Results(
            folder,
            spec,
            options,
            trainer.problem(),
            environment(trainer.problem().data().blocks().context()));
    try {
      List<Variant> variants = Variant.all(options);
      for (Variant variant : variants) {
        boolean first = results.isFirst(variant);
        if (options.compares && first) {
          trainer.warmUp(variant);
        }
        String title = variant.title(options.run.seed, options.run.seeds);
        if (variants.size() > 1 && !TaskProgress.isTerminal()) {
          System.err.printf(
              "%s: run %d of %d%n", title, 1 + variants.indexOf(variant), variants.size());
        }
        try (TaskProgress progress = TaskProgress.ofTraining(title)) {
          LiveRun shown = new LiveRun(title, progress);
          live.add(shown);
          TrainingRun run = trainer.train(variant, first, shown);
          shown.end(run);
          results.add(variant, run);
        }
      }
    } catch (Throwable e) {
      results.tellOfUnfinished();
      throw e;
    }
    return results;
  }
}
