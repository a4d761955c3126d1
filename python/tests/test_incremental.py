import re
import shutil
from pathlib import Path

import pytest
from conftest import classic_only
from pyspark.errors import IllegalArgumentException, StreamingQueryException
from pyspark.ml.classification import LogisticRegressionModel

from triptych.ml import IncrementalLearner
from triptych.ml.classification import LogisticRegression


@classic_only
def test_the_documented_programs_run(spark, tmp_path):
    text = (Path(__file__).parents[2] / "docs" / "tasks" / "incremental.md").read_text(encoding="utf-8")
    names = {}

    for program in re.findall(r"```python\n(.*?)```", text, re.DOTALL):
        exec(program.replace('"/tmp/', f'"{tmp_path}/'), names)  # noqa: S102

    daily, streamed = (IncrementalLearner.load(tmp_path / name).history().collect() for name in ("daily", "streamed"))
    assert [row.batchId for row in daily] == [20261201, 20261202, 20261203]
    assert [row.rows for row in streamed] == [2000, 2000]
    assert max(daily[1].loss, daily[2].loss) < 0.6  # A constant has 0.69.
    assert type(names["model"]) is LogisticRegressionModel


@classic_only
def test_a_bad_batch_is_one_line(data, tmp_path):
    learner = LogisticRegression(predictionCol="guess").incremental(tmp_path)
    learner.update(data, 1)

    with pytest.raises(IllegalArgumentException, match="^batch 2 was not learned: expected labels below 2[^\n]*$"):
        learner.update(data.selectExpr("label + 1 AS label", "features"), 2)
    with pytest.raises(TypeError, match="expected a whole number"):
        learner.update(data, "2026-12-28")
    with pytest.raises(TypeError, match="expected a Spark DataFrame, got list"):
        learner.update(data.collect(), 2)
    assert IncrementalLearner.load(tmp_path).model().transform(data).where("guess != label").count() == 0


@classic_only
def test_kept_rows_are_limited(data, tmp_path):
    learner = LogisticRegression().incremental(tmp_path, keptRows=50)
    learner.update(data, 1)

    assert "of at most 50" in learner.explain()


@classic_only
def test_a_stream_notices_that_its_folder_is_lost(spark, data, tmp_path):
    def run():
        data.write.mode("append").parquet(str(tmp_path / "in"))
        learner = LogisticRegression().incremental(tmp_path / "model")
        rows = spark.readStream.schema(data.schema).parquet(str(tmp_path / "in"))
        writer = rows.writeStream.foreachBatch(learner.update).option("checkpointLocation", str(tmp_path / "query"))
        assert writer.trigger(availableNow=True).start().awaitTermination(120)

    run()
    shutil.rmtree(tmp_path / "model")

    with pytest.raises(StreamingQueryException, match="has no model, but the query resumes at batch 1"):
        run()
