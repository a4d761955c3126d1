"""Trains and predicts on table folders whose files still hold overwritten and deleted rows."""

from __future__ import annotations

import csv
import json
import sys
from pathlib import Path
from typing import Any

from pyspark.sql import DataFrame, SparkSession

folder = Path(sys.argv[1]).absolute()
spark = SparkSession.builder.getOrCreate()
jvm: Any = spark._jvm
gateway: Any = spark.sparkContext._gateway
LIVE = list(range(40))


def rows(count: int, slope: int) -> DataFrame:
    """The rows from 40 on are outliers, to be deleted."""
    return spark.range(0, count, 1, 1).selectExpr(
        f"double(if(id < 40, {slope} * id, -500)) AS label", "double(id) AS x", "if(id % 2 = 0, 'a', 'b') AS part"
    )


def write_delta() -> Path:
    path = folder / "delta"
    for slope in (-1, 2):
        writer = rows(50, slope).write.format("delta").option("delta.enableDeletionVectors", "true")
        writer.partitionBy("part").mode("overwrite").save(str(path))
    spark.sql(f"DELETE FROM delta.`{path}` WHERE x >= 40")
    assert list(path.glob("deletion_vector_*"))
    return path


def write_iceberg() -> Path:
    spark.conf.set("spark.sql.catalog.ice", "org.apache.iceberg.spark.SparkCatalog")
    spark.conf.set("spark.sql.catalog.ice.type", "hadoop")
    spark.conf.set("spark.sql.catalog.ice.warehouse", str(folder))
    for slope in (-1, 2):
        rows(50, slope).writeTo("ice.iceberg").createOrReplace()
    spark.sql("DELETE FROM ice.iceberg WHERE x >= 40")
    return folder / "iceberg"


def java_array(kind: Any, values: list[Any]) -> Any:
    array = gateway.new_array(kind, len(values))
    for i, value in enumerate(values):
        array[i] = value
    return array


def run(expected_status: int, *args: object) -> str:
    """Runs the command line in this JVM, which its main method would end, and returns what it printed."""
    methods = jvm.dev.triptych.cli.Triptych._java_lang_class.getDeclaredMethods()
    (method,) = (each for each in methods if each.getName() == "run" and each.getParameterCount() == 3)
    method.setAccessible(True)
    text = jvm.java.io.StringWriter()
    writer = jvm.java.io.PrintWriter(text, True)
    words = java_array(jvm.String, [str(arg) for arg in args])
    status = method.invoke(None, java_array(jvm.Object, [words, writer, writer]))
    printed = str(text.toString())
    assert status == expected_status, printed
    return printed


tables = {"Delta": (write_delta(), "part=a"), "Iceberg": (write_iceberg(), "data")}
for path, _ in tables.values():
    assert spark.read.parquet(*map(str, path.rglob("[!.]*.parquet"))).count() > len(LIVE)
spark.stop()

for name, (path, part) in tables.items():
    model, scores = folder / f"{name}-model", folder / f"{name}.csv"
    test = ("--holdout", 0.25) if name == "Delta" else ("--test", path)
    options = ("--problem", "linear", "--lambda", 0, "--numeric-columns", "x")  # x looks like a row number.
    printed = run(0, "train", *options, "--data", path, *test, "--out", model)
    assert f"{name} table" in printed, printed
    if name != "Delta":
        assert json.loads((model / "runs.json").read_text())["data"]["rows"] == len(LIVE)

    run(0, "predict", "--model", model, "--data", path, "--out", scores)
    predicted = list(csv.DictReader(scores.read_text().splitlines()))
    assert set(predicted[0]) == {"label", "x", "part", "prediction"}, predicted[0]
    assert sorted(float(row["x"]) for row in predicted) == LIVE, predicted
    assert all(abs(float(row["prediction"]) - 2 * float(row["x"])) < 0.5 for row in predicted), predicted

    refusal = run(2, "predict", "--model", model, "--data", path / part, "--out", folder / "none.csv")
    assert f"files of the {name} table {path}," in refusal, refusal
