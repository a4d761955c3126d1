"""Locates the jar and a Spark distribution."""

from __future__ import annotations

import argparse
import importlib.util
import os
from pathlib import Path

HOME = Path(__file__).resolve().parents[2]
JAR = HOME / "compare/target/triptych.jar"


def find_spark(parser: argparse.ArgumentParser) -> Path:
    """Returns and exports SPARK_HOME, by default an installed pyspark or the latest of bin/check-spark-versions."""
    installed = importlib.util.find_spec("pyspark")
    downloaded = sorted(HOME.glob("target/spark-versions/*/lib/python*/site-packages/pyspark"))
    if os.environ.get("SPARK_HOME"):
        spark = Path(os.environ["SPARK_HOME"]).resolve()
    elif installed and installed.origin:
        spark = Path(installed.origin).parent
    elif downloaded:
        spark = downloaded[-1]
    else:
        parser.exit(2, f"{parser.prog}: found no Spark; set SPARK_HOME or run pip install pyspark\n")
    if not (spark / "bin/spark-submit").exists():
        parser.exit(2, f"{parser.prog}: SPARK_HOME: expected a Spark distribution, but {spark} has no spark-submit\n")
    if not JAR.exists():
        parser.exit(2, f"{parser.prog}: {JAR} is missing; run mvn -B -DskipTests package\n")
    os.environ["SPARK_HOME"] = str(spark)
    return spark
