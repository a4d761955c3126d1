package dev.triptych.cli;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.datasets.Catalogue.Dataset;
import dev.triptych.datasets.Fetch;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.ExperimentRunner;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.experiment.Progress;
import dev.triptych.experiment.ResultSink;
import dev.triptych.experiment.TimeBudget;
import dev.triptych.report.ReportFiles;
import dev.triptych.report.RunsFile;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerExecutorAdded;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.apache.spark.scheduler.SparkListenerTaskStart;
import org.apache.spark.sql.SparkSession;

/**
 * The Spark driver of {@code bin/network-faults}. Runs the options of one {@code train} command for
 * each line of standard input, and reports events as JSON lines on standard output.
 */
public final class FaultDriver {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Map<String, Integer> LATEST_TASK_BY_HOST = new ConcurrentHashMap<>();

  private FaultDriver() {}

  public static void main(String[] unused) throws IOException {
    try (SparkSession spark =
        SparkSession.builder()
            .config("spark.extraListeners", Executors.class.getName())
            .getOrCreate()) {
      emit(Map.of("event", "started"));
      var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        System.err.println("train " + line);
        try {
          RunsFile runs = train(spark, ("train " + line).split(" "));
          emit(Map.of("event", "finished", "runs", JSON.readTree(ReportFiles.json(runs))));
        } catch (Exception e) { // Spark throws checked exceptions without declaring them.
          e.printStackTrace();
          emit(Map.of("event", "stopped", "message", String.valueOf(e.getMessage())));
        }
      }
    }
  }

  private static RunsFile train(SparkSession spark, String[] words) {
    Object command =
        Triptych.commandLine(words).parseArgs(words).subcommand().commandSpec().userObject();
    Experiment experiment =
        ((TrainCommand) command).options.experiment(null, false, spark.sparkContext().getConf());
    ExperimentRunner runner = new ExperimentRunner(spark, new TimeBudget(null), new Steps());
    LoadedProblem problem = runner.load(experiment);
    try {
      return runner.run(experiment, problem, ResultSink.NONE);
    } finally {
      problem.data().unpersist();
    }
  }

  private static void emit(Map<String, Object> event) {
    System.out.println(JSON.valueToTree(event).toString());
  }

  /** Reports which executors exist. Spark instantiates it. */
  public static final class Executors extends SparkListener {
    @Override
    public void onExecutorAdded(SparkListenerExecutorAdded added) {
      String host = added.executorInfo().executorHost();
      emit(Map.of("event", "added", "executor", added.executorId(), "host", host));
    }

    @Override
    public void onExecutorRemoved(SparkListenerExecutorRemoved removed) {
      emit(Map.of("event", "removed", "executor", removed.executorId()));
    }

    @Override
    public void onTaskStart(SparkListenerTaskStart start) {
      LATEST_TASK_BY_HOST.put(start.taskInfo().host(), start.taskInfo().partitionId());
    }
  }

  private static final class Steps implements Progress {
    @Override
    public Step begin(String title, boolean isTimed) {
      return new Step() {
        @Override
        public void progressed(double done, double epochs) {
          if (isTimed) {
            emit(Map.of("event", "progress", "share", done / epochs, "tasks", LATEST_TASK_BY_HOST));
          }
        }

        @Override
        public void end(TrainingRun run) {}

        @Override
        public void close() {}
      };
    }

    @Override
    public void announce(String line) {}

    @Override
    public Fetch.Fetched fetch(Dataset dataset, String split) {
      throw new UnsupportedOperationException("the test hosts cannot download data");
    }
  }
}
