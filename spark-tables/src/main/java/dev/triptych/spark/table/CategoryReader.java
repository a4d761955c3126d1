package dev.triptych.spark.table;

import dev.triptych.spark.read.Cells;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.jspecify.annotations.Nullable;

/**
 * Reads the categories of a string column with the same result as {@link CleaningSql#written} and
 * {@link CleaningSql#category}. A new JVM would need seconds to parse, plan and compile that SQL.
 */
final class CategoryReader implements UDF1<@Nullable String, String> {
  private static final long serialVersionUID = 1L;

  private final Set<String> markers;
  private final @Nullable Spellings spellings;
  private final boolean ignoresCase;
  private final Map<String, String> aliases;

  /** Without {@code spellings}, numbers stay as they were written. */
  CategoryReader(Cells cells, @Nullable Spellings spellings, CellRules rules) {
    this.markers = Set.copyOf(CleaningSql.markerTexts(cells));
    this.spellings = spellings;
    this.ignoresCase = rules.ignoresCase();
    this.aliases = Map.copyOf(rules.aliases());
  }

  /** Returns the categories of the column with this name. */
  Column read(String column) {
    return functions.udf(this, DataTypes.StringType).asNonNullable().apply(functions.col(column));
  }

  @Override
  public String call(@Nullable String cell) {
    String text = Cells.trim(cell);
    String lowerCase = text.toLowerCase(Locale.ROOT);
    if (markers.contains(lowerCase)) {
      return CleaningSql.MISSING_CATEGORY;
    } else if (lowerCase.equals("true") || lowerCase.equals("false")) {
      return lowerCase;
    }
    String cased = ignoresCase ? Spellings.lowerCase(text) : text;
    String value = spellings == null ? cased : spellings.apply(cased);
    return aliases.getOrDefault(value, value);
  }
}
