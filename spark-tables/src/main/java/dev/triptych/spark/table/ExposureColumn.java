package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.spark.read.InputNotes;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;

/** The exposure of a Poisson model. With the index -1 there is none, and all rows count. */
record ExposureColumn(ProfiledTable table, int index) {
  void check(String wayOut) {
    if (index >= 0) {
      table.requireUnit(index, "", false, "", wayOut);
      table.requireNumbers(index, wayOut);
      table.reject(index, table.numbers(index).negative, "an exposure of at least 0", wayOut);
    }
  }

  /** Leaves out the rows that say nothing about a rate. */
  Dataset<Row> exposed(Dataset<Row> rows, InputNotes notes) {
    if (index < 0) {
      return rows;
    }
    require(
        table.numbers(index).max > 0,
        "%s: column %s: expected some exposures above 0; choose another column",
        table.raw().name(),
        table.raw().shownName(index));
    Occurrences none =
        new Occurrences().merge(table.numbers(index).zero).merge(table.column(index).missing);
    note("Left out", none, "a positive", notes);
    return none.count == 0 ? rows : rows.filter(table.number(index).gt(0));
  }

  void noteEmptyPredictions(InputNotes notes) {
    if (index >= 0) {
      note("Unpredicted", table.column(index).missing, "an", notes);
    }
  }

  private void note(String topic, Occurrences cells, String wanted, InputNotes notes) {
    if (cells.count > 0) {
      notes.add(
          topic,
          "%s of %s without %s exposure"
              .formatted(InputNotes.count(cells.count, "row"), table.raw().name(), wanted));
    }
  }
}
