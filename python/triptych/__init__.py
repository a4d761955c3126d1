"""Train on Apache Spark in three ways, side by side: synchronous, parameter server, gossip.

>>> import triptych
>>> from triptych.ml.classification import LogisticRegression    # was: pyspark.ml.classification
>>> spark = triptych.session()
>>> model = LogisticRegression(regParam=0.01, mode="async").fit(training)    # PySpark's own model
>>> triptych.compare(training, estimator=LogisticRegression(regParam=0.01))    # which mode to use, and why
"""
from __future__ import annotations

# First, because a thread that imports a submodule does not wait for this module to finish.
from triptych import _aliases  # noqa: F401

# isort: split
import atexit
import contextlib
from typing import Any, Optional

from pyspark.sql import DataFrame, SparkSession
from pyspark.sql.utils import is_remote

from triptych import _jar, ml  # ml registers the class names that saved estimators have
from triptych._classic import classic_session as _classic_session
from triptych._comparison import Comparison, compare
from triptych._comparison import log_trace as _log_trace
from triptych._recommend import recommend

__all__ = ["Comparison", "compare", "jar", "log_to_mlflow", "plan", "recommend", "session", "trace"]


def jar() -> str:
    """The path of triptych.jar, for ``spark.jars`` or ``spark-submit --jars``."""
    return str(_jar.PATH)


def session(builder: Optional[SparkSession.Builder] = None) -> SparkSession:
    """A Spark session that has Triptych's jar, beside those of ``spark.jars``, ``--jars`` and ``--packages``.

    builder : with settings of your own
    """
    spark = _jar.session(builder or SparkSession.builder)
    if is_remote():
        atexit.register(spark.stop)  # a program that ends with a model alive may hang otherwise
    return spark


def trace(model: object) -> DataFrame:
    """The objective history of a model trained by Triptych.

    One row for each point: seconds, epochs, updates, objective, bytes, ...

    model : what ``fit`` has returned in this session, also that of a pipeline or a validator
    """
    spark = _classic_session("trace", "use model.summary.objectiveHistory if the model has one")
    return DataFrame(_run(model).trace(), spark)


def plan(model: object) -> str:
    """The plan that Triptych executed to train a model, as the estimator's ``explain`` returns it.

    model : what ``fit`` has returned in this session, also that of a pipeline or a validator
    """
    _classic_session("plan", "the server logs the plan of a fit")
    return _run(model).plan()


def log_to_mlflow(model: object) -> None:
    """Logs a model's trace, and its plan as ``plan.txt``, to the active MLflow run, or else to a new one.

    model : what ``fit`` has returned in this session, also that of a pipeline or a validator
    """
    import mlflow

    points = [row.asDict() for row in trace(model).collect()]
    active = mlflow.active_run()
    with contextlib.nullcontext(active) if active else mlflow.start_run(run_name="triptych.fit") as run:
        _log_trace(run, points)
        mlflow.log_text(plan(model), "plan.txt")


def _run(model: Any) -> Any:
    stages = _java_stages(model)
    return SparkSession.active()._jvm.dev.triptych.ml.RunSummary.of(stages[0] if len(stages) == 1 else stages)


def _java_stages(model: Any) -> list[Any]:
    """The Java objects of a model, or of the stages that it consists of."""
    if hasattr(model, "bestModel"):
        return _java_stages(model.bestModel)
    if hasattr(model, "stages"):
        return [each for stage in model.stages for each in _java_stages(stage)]
    return [model._java_obj] if hasattr(model, "_java_obj") else []
