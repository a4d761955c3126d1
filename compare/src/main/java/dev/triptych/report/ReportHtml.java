package dev.triptych.report;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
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
  private record Group(List<Integer> runs, int median, @Nullable EffectiveStep effectiveStep) {}

  /** Returns what the scripts of {@code report.html} draw. */
  static String data(RunsFile file) {
    List<Series> all = Series.of(file.runs());
    List<Group> groups =
        all.stream()
            .map(s -> new Group(s.indices(), s.median(), EffectiveStep.of(s.representative())))
            .toList();
    ObjectNode root = RunsJson.MAPPER.createObjectNode();
    root.set("file", RunsJson.MAPPER.valueToTree(file));
    root.putPOJO("labels", Series.labels(all));
    root.putPOJO("groups", groups);
    root.putPOJO("verdict", Verdict.of(file));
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
}
