"""A Spark driver that runs Triptych's commands one after the other, so that its JVMs stay warm.

Its argument is a JSON list with each command's arguments.
"""

from __future__ import annotations

import json
import shlex
import sys
from typing import Any

from pyspark.sql import SparkSession


def execute(spark: Any, arguments: list[str]) -> None:
    array = spark.sparkContext._gateway.new_array(spark._jvm.java.lang.String, len(arguments))
    for index, argument in enumerate(arguments):
        array[index] = argument
    status = spark._jvm.dev.triptych.cli.Triptych.commandLine(array).execute(array)
    if status not in (0, 3):  # 3 is a missed target, which is a result.
        raise RuntimeError(f"status {status}: {shlex.join(arguments)}")


def main() -> None:
    with SparkSession.builder.getOrCreate() as spark:
        for arguments in json.loads(sys.argv[1]):
            execute(spark, arguments)


if __name__ == "__main__":
    main()
