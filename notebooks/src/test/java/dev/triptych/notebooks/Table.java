package dev.triptych.notebooks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.DoubleStream;
import org.apache.zeppelin.interpreter.InterpreterResult;
import org.apache.zeppelin.interpreter.InterpreterResultMessage;

/** A saved {@code %table}. It always has rows, so that no check passes for want of them. */
record Table(List<String> header, List<List<String>> rows) {
  Table {
    assertThat(rows).as("rows of %s", header).isNotEmpty();
  }

  static Table of(InterpreterResultMessage message) {
    assertThat(message.getType()).isEqualTo(InterpreterResult.Type.TABLE);
    List<List<String>> lines =
        message.getData().strip().lines().map(line -> List.of(line.split("\t", -1))).toList();
    return new Table(lines.get(0), lines.subList(1, lines.size()));
  }

  /** Returns the rows that have one of these values in a column. */
  Table where(String column, String... values) {
    int index = index(column);
    return new Table(
        header, rows.stream().filter(row -> Set.of(values).contains(row.get(index))).toList());
  }

  List<String> texts(String column) {
    int index = index(column);
    return rows.stream().map(row -> row.get(index)).toList();
  }

  double first(String column) {
    return Double.parseDouble(texts(column).get(0));
  }

  double last(String column) {
    return Double.parseDouble(texts(column).get(rows.size() - 1));
  }

  double min(String column) {
    return numbers(column).min().orElseThrow();
  }

  double max(String column) {
    return numbers(column).max().orElseThrow();
  }

  double range(String column) {
    return max(column) - min(column);
  }

  DoubleStream numbers(String column) {
    return texts(column).stream().mapToDouble(Double::parseDouble);
  }

  private int index(String column) {
    assertThat(header).contains(column);
    return header.indexOf(column);
  }
}
