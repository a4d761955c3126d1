"""What a long fit prints, in a process of its own, because the JVM inherits its standard error."""
import os
import re
import select
import subprocess
import sys

import pytest
from conftest import classic_only

pty = pytest.importorskip("pty")

SCRIPT = """
import triptych
from pyspark.ml.functions import array_to_vector
from pyspark.sql import SparkSession
from triptych.ml.classification import LogisticRegression

spark = triptych.session(SparkSession.builder.master("local[2]"))
slow = "length(string(java_method('java.lang.Thread', 'sleep', 20L))) * 0"
rows = spark.range(0, 500, 1, 2).selectExpr(f"double(id % 2) + nvl({slow}, 0) AS label", "array(rand(1)) AS x")
LogisticRegression().fit(rows.withColumn("features", array_to_vector("x")))
"""


@classic_only
def test_a_long_fit_redraws_one_line_in_a_terminal():
    reader, terminal = pty.openpty()
    environment = {name: value for name, value in os.environ.items() if name != "CI"} | {"TERM": "xterm"}
    with subprocess.Popen([sys.executable, "-c", SCRIPT], stderr=terminal, env=environment) as process:
        os.close(terminal)
        shown = b""
        try:
            while select.select([reader], [], [], 300)[0] and (piece := os.read(reader, 4096)):
                shown += piece
        except OSError:  # Linux ends a terminal's output so.
            pass
        finally:
            os.close(reader)
        try:
            assert process.wait(timeout=60) == 0, shown
        finally:
            process.kill()

    lines = list(re.finditer(rb"fit: loading, stage \d+, \d+ of 2 tasks, \d+ s", shown))
    assert len(lines) > 1, shown
    between = shown[lines[0].start() : lines[-1].end()]
    assert b"\n" not in between and b"[Stage" not in between
