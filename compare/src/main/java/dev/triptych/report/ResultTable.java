package dev.triptych.report;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.commons.collections4.ListUtils;
import org.apache.commons.lang3.StringUtils;
import org.jspecify.annotations.Nullable;

/** A table of a verdict, as finished text for the terminal and the page. */
record ResultTable(String caption, List<String> columns, List<Row> rows) {
  private static final Cell NONE = new Cell("–", "", false);

  /**
   * A mode's results.
   *
   * @param question its title; empty if the table has only one
   * @param series position among the series of the file
   */
  record Row(String question, int series, String label, List<Cell> cells) {}

  /**
   * One figure.
   *
   * @param detail for the page only, such as a range
   */
  record Cell(String text, String detail, boolean best) {}

  /** Collects cells row by row. A column in which no row has a figure is left out. */
  static final class Builder {
    private final Map<List<String>, Draft> drafts = new LinkedHashMap<>();
    private final Set<String> titles = new LinkedHashSet<>();
    private Map<String, Cell> cells = new HashMap<>();

    private record Draft(String question, int series, String label, Map<String, Cell> cells) {}

    /** Begins a row, or returns to it. */
    Builder row(String question, int series, String label) {
      Draft empty = new Draft(question, series, label, new HashMap<>());
      cells = drafts.computeIfAbsent(List.of(question, label), unused -> empty).cells;
      return this;
    }

    /** Fills a cell of that row, unless it is filled already. */
    Builder put(String title, Cell cell) {
      titles.add(title);
      cells.putIfAbsent(title, cell);
      return this;
    }

    /** Null only fixes the position of the column. */
    Builder put(String title, @Nullable String text) {
      titles.add(title);
      return text == null ? this : put(title, new Cell(text, "", false));
    }

    ResultTable build(String caption) {
      List<String> columns = new ArrayList<>(titles);
      columns.removeIf(
          title -> drafts.values().stream().noneMatch(each -> each.cells.containsKey(title)));
      List<Row> rows = new ArrayList<>();
      for (Draft draft : drafts.values()) {
        List<Cell> filled =
            columns.stream().map(title -> draft.cells.getOrDefault(title, NONE)).toList();
        rows.add(new Row(draft.question, draft.series, draft.label, filled));
      }
      return new ResultTable(caption, columns, rows);
    }
  }

  /** Returns the caption and the aligned rows, without details. */
  List<String> lines() {
    List<List<String>> texts = new ArrayList<>(List.of(ListUtils.union(List.of("", ""), columns)));
    String question = "";
    for (Row row : rows) {
      List<String> names = List.of(row.question.equals(question) ? "" : row.question, row.label);
      texts.add(ListUtils.union(names, row.cells.stream().map(Cell::text).toList()));
      question = row.question;
    }
    List<String> lines = new ArrayList<>(List.of(caption));
    for (List<String> row : texts) {
      StringBuilder line = new StringBuilder();
      for (int c = question.isEmpty() ? 1 : 0; c < row.size(); c++) {
        line.append(StringUtils.rightPad(row.get(c), width(texts, c) + 3));
      }
      lines.add(line.toString().stripTrailing());
    }
    return lines;
  }

  private static int width(List<List<String>> texts, int column) {
    return texts.stream().mapToInt(row -> row.get(column).length()).max().orElseThrow();
  }
}
