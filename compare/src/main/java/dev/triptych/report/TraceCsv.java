package dev.triptych.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The traces of all runs as one CSV table (RFC 4180, LF): one row per trace point, mode first. */
final class TraceCsv {
  /** The columns, named as in {@code runs.json}; a cell that has no meaning for a run is empty. */
  static final String COLUMNS =
      "mode,algorithm,seed,seconds,epochs,updates,objective,testMetric,bytes,consensusDistance,"
          + "maxStaleness,bestNodeObjective,worstNodeObjective,conditions,phase,validationLoss,validationMetric";

  private TraceCsv() {}

  /** Header and rows, run after run. */
  static String write(RunsFile file) {
    StringBuilder csv = new StringBuilder(COLUMNS).append('\n');
    for (Run run : file.runs()) {
      String conditions = file.conditions(run);
      for (Point point : run.trace()) {
        ObjectNode fields = RunsJson.MAPPER.valueToTree(point);
        fields.put("mode", run.mode()).put("algorithm", run.algorithm()).put("seed", run.seed());
        fields.put("conditions", conditions);
        List<Double> nodes = point.nodeObjectives();
        if (!nodes.isEmpty()) {
          fields.put("bestNodeObjective", Collections.min(nodes));
          fields.put("worstNodeObjective", Collections.max(nodes));
        }
        csv.append(
            Pattern.compile(",")
                .splitAsStream(COLUMNS)
                .map(column -> CsvCells.format(fields.path(column).asText()))
                .collect(Collectors.joining(",", "", "\n")));
      }
    }
    return csv.toString();
  }
}
