package dev.triptych.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.report.RunsFile.Staleness;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * {@code report.html}: one file that needs no network. The page is a template with a style sheet, a
 * script and Apache ECharts, all read from the class path; the runs, their verdict and labels are
 * embedded as JSON, and the script draws them. Long traces are thinned, and the page says so.
 */
final class ReportHtml {
  /** In the order in which they use each other. */
  private static final String SCRIPTS =
      "words page curves chart convergence timeline behaviour race summary fits settings start";

  /** With the chart library, one megabyte, the page stays below five. */
  private static final int MAX_DATA_CHARACTERS = 3_500_000;

  private static final int MAX_POINTS = 1024;
  private static final int MIN_POINTS = 16;

  private static final Pattern SLOT = Pattern.compile("\\{\\{(\\w+)}}");

  private ReportHtml() {}

  /** A template with style sheet, chart library, scripts and data put into its slots. */
  static String page(String template, String data) {
    return page(template, SCRIPTS, data);
  }

  /** As above, with the scripts of these names, which spaces separate. */
  static String page(String template, String scripts, String data) {
    Properties library = new Properties();
    try {
      library.load(new StringReader(resource("echarts.properties")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Map<String, String> parts =
        Map.of(
            "style",
            resource("report.css"),
            "echarts",
            resource("/" + library.getProperty("script")),
            // One function, so that what the scripts declare is nobody else's.
            "script",
            "\"use strict\";\n(() => {\n" + scripts(scripts) + "\n})();",
            "data",
            data);
    return SLOT.matcher(resource(template))
        .replaceAll(
            slot -> Matcher.quoteReplacement(Objects.requireNonNull(parts.get(slot.group(1)))));
  }

  private static String scripts(String names) {
    return Arrays.stream(names.split(" "))
        .map(name -> resource(name + ".js"))
        .collect(Collectors.joining("\n"));
  }

  /** A series as the page knows it; see {@link Series}. */
  record Group(List<Integer> runs, int median, @Nullable EffectiveStep effectiveStep) {}

  /** Returns what the scripts of {@code report.html} draw. */
  static String data(RunsFile file) {
    return data(file, UnaryOperator.identity());
  }

  static String data(RunsFile file, UnaryOperator<String> spelling) {
    List<Series> all = Series.of(file.runs());
    List<Group> groups =
        all.stream()
            .map(s -> new Group(s.indices(), s.median(), EffectiveStep.of(s.representative())))
            .toList();
    ObjectNode root = RunsJson.MAPPER.createObjectNode();
    root.set("file", RunsJson.MAPPER.valueToTree(file));
    root.putPOJO("labels", Series.labels(all));
    root.putPOJO("groups", groups);
    root.putPOJO("verdict", Verdict.of(file).spelled(spelling));
    String text = json(root);
    for (int limit = MAX_POINTS / 2;
        text.length() > MAX_DATA_CHARACTERS && limit >= MIN_POINTS;
        limit /= 2) {
      thin(root.path("file").path("runs"), limit);
      root.put("pointsPerRun", limit);
      text = json(root);
    }
    return text;
  }

  /**
   * Leaves each trace, and the spans of each worker, at most so many entries: evenly spaced ones of
   * a trace with its first and last, the first ones of the spans.
   */
  static void thin(JsonNode runs, int limit) {
    for (JsonNode run : runs) {
      if (run.path("trace") instanceof ArrayNode trace && trace.size() > limit) {
        ArrayNode kept = ((ObjectNode) run).putArray("trace");
        for (int k = 0; k < limit; k++) {
          kept.add(trace.get((int) ((long) k * (trace.size() - 1) / (limit - 1))));
        }
      }
      JsonNode timeline = run.path("timeline");
      for (JsonNode worker : timeline.path("workers")) {
        if (worker.path("spans") instanceof ArrayNode spans && spans.size() > limit) {
          while (spans.size() > limit) {
            spans.remove(spans.size() - 1);
          }
          ((ObjectNode) timeline).put("sampled", true);
        }
      }
    }
  }

  /** JSON that cannot end the script element it stands in: {@code <} occurs in strings only. */
  static String json(Object value) {
    return RunsJson.MAPPER.valueToTree(value).toString().replace("<", "\\u003c");
  }

  private static String resource(String name) {
    try (InputStream in =
        Objects.requireNonNull(ReportHtml.class.getResourceAsStream(name), name)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * The step size that a delay rule left for gradients of each staleness, with the schedule as it
   * was at the start.
   *
   * @param rule as on the command line
   * @param initial α(0)
   * @param mean over the applied gradients
   * @param steps entry τ is the step size for staleness τ, null where the rule discards the
   *     gradient
   */
  record EffectiveStep(String rule, double initial, double mean, List<@Nullable Double> steps) {
    private static final int MAX_STEPS = 256;

    /** Of a run of the parameter server; null of any other. */
    static @Nullable EffectiveStep of(Run run) {
      Staleness staleness = run.staleness();
      String words = run.settings().get("delay-rule");
      String stepSize = run.settings().get("step-size");
      if (staleness == null || words == null || stepSize == null || run.workers().isEmpty()) {
        return null;
      }
      DelayRule rule;
      double initial;
      try {
        rule = DelayRule.parse(words);
        initial = Double.parseDouble(stepSize);
      } catch (IllegalArgumentException e) {
        return null; // written by a version that had other rules
      }
      int workers = run.workers().size();
      List<@Nullable Double> steps = new ArrayList<>();
      double sum = 0;
      long gradients = 0;
      for (int delay = 0; delay < staleness.histogram().size(); delay++) {
        boolean discards = rule.discards(delay);
        double step = discards ? 0 : rule.stepSize(initial, initial, delay, workers);
        if (delay < MAX_STEPS) {
          steps.add(discards ? null : step);
        }
        sum += staleness.histogram().get(delay) * step;
        gradients += staleness.histogram().get(delay);
      }
      return gradients == 0 ? null : new EffectiveStep(words, initial, sum / gradients, steps);
    }
  }
}
