"""The Spark session of the benchmarks."""

from __future__ import annotations

import atexit
import os
from argparse import Namespace
from typing import Any

import pyspark
from pyspark.sql import SparkSession

TIMEOUT_SECONDS = 4 * 3600


def session(jar: str, options: Namespace) -> Any:
    os.environ.setdefault("SPARK_LOCAL_IP", "127.0.0.1")
    os.environ.update(SPARK_HOME=pyspark.__path__[0], SPARK_SCALA_VERSION="2.13")
    settings = {
        "spark.jars": jar,
        "spark.master": options.master,
        "spark.driver.memory": options.heap,
        "spark.executor.memory": options.heap,
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
        **dict(each.split("=", 1) for each in options.conf),
    }
    spark = SparkSession.builder.config(map=settings).getOrCreate()
    atexit.register(spark.stop)
    return spark
