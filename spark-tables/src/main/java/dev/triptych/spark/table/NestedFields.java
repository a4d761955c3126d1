package dev.triptych.spark.table;

import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.table.TableProfile.Shape;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructType;

/**
 * A table with a column such as {@code address.city} for each simple field of its structs.
 *
 * @param paths the names that lead to each of these columns, by its index
 */
record NestedFields(RawTable table, Map<Integer, List<String>> paths) {
  /** A struct with more fields is a map with a key per row. */
  private static final int MAX_FIELDS = 1000;

  private record Field(List<String> path, Column value) {}

  /** Replaces the structs, except those that an option names. */
  static NestedFields replacing(RawTable raw, List<String> named) {
    return of(raw, named.stream().map(raw::indexOf).toList(), false);
  }

  /** Keeps all columns, and appends the fields if the model has any. */
  static NestedFields appended(RawTable raw, InputSchema schema) {
    boolean hasFields =
        Stream.concat(
                schema.features().stream().map(FeatureColumn::name), Stream.of(schema.label()))
            .anyMatch(name -> name.contains(".") && raw.indexOf(name) < 0);
    return hasFields ? of(raw, List.of(), true) : new NestedFields(raw, Map.of());
  }

  private static NestedFields of(RawTable raw, List<Integer> skipped, boolean keepsStructs) {
    List<Field> all = new ArrayList<>();
    List<Field> nested = new ArrayList<>();
    for (int c = 0; c < raw.width(); c++) {
      Field own = new Field(List.of(raw.names().get(c)), functions.col(RawTable.column(c)));
      List<Field> fields =
          raw.type(c) instanceof StructType && !skipped.contains(c)
              ? fields(own, raw.type(c)).toList()
              : List.of();
      boolean isSplit = !fields.isEmpty() && fields.size() <= MAX_FIELDS;
      nested.addAll(isSplit ? fields : List.of());
      if (keepsStructs || !isSplit) {
        all.add(own);
      }
    }
    if (nested.isEmpty()) {
      return new NestedFields(raw, Map.of());
    }
    Map<Integer, List<String>> paths = new HashMap<>();
    for (Field field : nested) {
      paths.put(all.size(), field.path);
      all.add(field);
    }
    Column[] columns =
        IntStream.rangeClosed(0, all.size())
            .mapToObj(
                c ->
                    c < all.size()
                        ? all.get(c).value.as(RawTable.column(c))
                        : functions.col(RawTable.STATUS))
            .toArray(Column[]::new);
    List<String> names = all.stream().map(field -> String.join(".", field.path)).toList();
    return new NestedFields(
        new RawTable(
            raw.name(),
            raw.format(),
            raw.description(),
            raw.notation(),
            names,
            true,
            raw.records().select(columns)),
        paths);
  }

  private static Stream<Field> fields(Field parent, DataType type) {
    if (type instanceof StructType struct) {
      return Arrays.stream(struct.fields())
          .flatMap(
              each ->
                  fields(
                      new Field(
                          ListUtils.union(parent.path, List.of(each.name())),
                          parent.value.getField(each.name())),
                      each.dataType()));
    }
    Shape shape = Shape.of(type);
    return Tags.isArray(type) || (shape != Shape.OTHER && !shape.isMultivalued())
        ? Stream.of(parent)
        : Stream.empty();
  }

  /** Returns the names of the added columns. */
  String[] names() {
    return paths.keySet().stream().map(table.names()::get).toArray(String[]::new);
  }
}
