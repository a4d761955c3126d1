"""The command ``compare`` on a DataFrame."""
from __future__ import annotations

import json
import os
import re
import sys
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Optional, Union

from pyspark.ml import Pipeline
from pyspark.sql import DataFrame, SparkSession

from triptych._cancellation import cancellable
from triptych._classic import classic_session
from triptych.ml._estimators import REPLACEMENTS
from triptych.ml._mode import ModeParams

if TYPE_CHECKING:
    import pandas

_VIEW = "triptych_comparison"


class Comparison:
    """The result of a comparison. Notebooks display it as the report."""

    def __init__(self, spark: SparkSession, done: Any, estimator: Any = None, before: Optional[list[Any]] = None) -> None:
        self._spark = spark
        self._estimator = estimator
        self._before = before
        self._done = done

    @property
    def headline(self) -> str:
        """Which mode to use, in a sentence."""
        return self._done.headline()

    @property
    def best_estimator(self) -> Any:
        """A copy of the compared estimator or pipeline, with Triptych's class and the recommended params."""
        if self._estimator is None:
            raise ValueError("best_estimator: this comparison has no estimator; pass estimator= to compare")
        best = self._estimator.copy().setParams(**dict(self._done.bestParams()))
        return best if self._before is None else Pipeline(stages=[*(stage.copy() for stage in self._before), best])

    @property
    def failures(self) -> dict[str, str]:
        """Why modes could not train the model, or failed; the others are still ranked."""
        return dict(self._done.failures())

    @property
    def summary(self) -> str:
        """What the command prints: a table of times, which mode to use, and why."""
        return self._done.toString()

    @property
    def ranking(self) -> pandas.DataFrame:
        """One row for each question, kind of workers and mode: median seconds and passes, fastest, ..."""
        return self._frame(self._done.ranking())

    @property
    def runs(self) -> pandas.DataFrame:
        """One row for each run: objective, seconds, updates, bytes, staleness, ..."""
        return self._frame(self._done.runs())

    @property
    def trace(self) -> pandas.DataFrame:
        """One row for each point of a run: seconds, epochs, updates, objective, ..."""
        return self._frame(self._done.trace())

    def save(self, folder: Union[str, os.PathLike[str]]) -> None:
        """Writes report.html, runs.json and trace.csv to a new or empty folder, local or at a Hadoop URL."""
        self._done.saveTo(os.fspath(folder))

    def log_to_mlflow(self) -> None:
        """Logs a run that has the report, with a nested one for each run of the comparison.

        The outer run has each candidate's ``fitSeconds``, the whole-fit time that decides the verdict. The nested ones
        have their settings as params, the objective over updates and training time, and ``fitSeconds`` of every
        finished fit by round, where 0 is the warm-up.
        """
        import mlflow

        with _nested_run("triptych.compare", self.headline):
            with tempfile.TemporaryDirectory() as folder:
                self.save(folder)
                mlflow.log_artifacts(folder)
                file = json.loads(Path(folder, "runs.json").read_text(encoding="utf-8"))
            candidates = file.get("fits", {}).get("candidates", [])
            if candidates:
                ranked = self.ranking.query("question == 'best-effort'").dropna(subset="seconds")
                mlflow.log_metrics({_fit_metric(row.mode): row.seconds for row in ranked.itertuples()})
            timings = {candidate.get("run"): candidate["timings"] for candidate in candidates}
            for index, (name, run) in enumerate(zip(self.runs["run"], file["runs"])):
                with _nested_run(name) as logged:
                    mlflow.log_params({name: run[name] for name in ("mode", "algorithm")} | run["settings"])
                    mlflow.log_metrics({name: run[name] for name in ("finalObjective", "trainSeconds") if name in run})
                    log_trace(logged, run["trace"])
                    for fit in timings.get(index, []):
                        if fit["finished"]:
                            mlflow.log_metric("fitSeconds", fit["seconds"], step=fit["round"])

    def _frame(self, table: Any) -> pandas.DataFrame:
        return DataFrame(table, self._spark).toPandas()

    def __repr__(self) -> str:
        if not _is_in_zeppelin():
            return self.summary
        # Zeppelin's plain interpreter and z.show only print; a line that starts with %html switches the display.
        return f"\n%html {self._repr_html_()}\n%text "

    def __format__(self, spec: str) -> str:
        return format(self.summary, spec)

    def _repr_html_(self) -> str:
        return self._done.reportFrame(900)


def log_trace(run: Any, trace: Sequence[Mapping[str, Any]]) -> None:
    """Logs a trace to an MLflow run, with updates as steps and the training clock as time."""
    import mlflow
    from mlflow.entities import Metric

    metrics = [
        Metric(name, at[name], run.info.start_time + round(1000 * at["seconds"]), at["updates"])
        for at in trace
        for name in ("objective", "validationLoss", "validationMetric")
        if at.get(name) is not None
    ]
    mlflow.MlflowClient().log_batch(run.info.run_id, metrics=metrics)


def _nested_run(name: str, description: str | None = None) -> Any:
    """Starts a run in the experiment of the active one, which MLflow does not pass on."""
    import mlflow

    active = mlflow.active_run()
    experiment = active.info.experiment_id if active else None
    return mlflow.start_run(experiment_id=experiment, run_name=name, description=description, nested=True)


def _fit_metric(label: str) -> str:
    """MLflow allows no commas or parentheses in a name."""
    return "fitSeconds." + "_".join(re.findall(r"[\w.-]+", label))


def _is_in_zeppelin() -> bool:
    """Both of Zeppelin's Python interpreters, with IPython and without, put their context into the main module."""
    return hasattr(sys.modules.get("__main__"), "__zeppelin__")


def _ours(estimator: Any) -> Any:
    """Copies one of Triptych's estimators, or the params of its PySpark namesake."""
    if isinstance(estimator, ModeParams):
        return estimator.copy()
    if type(estimator) in REPLACEMENTS:
        return estimator._copyValues(REPLACEMENTS[type(estimator)]())
    raise TypeError(
        "estimator: expected one of Triptych's, its PySpark namesake, or a pipeline that ends with one, got"
        f" {type(estimator).__name__}"
    )


def _words(options: dict[str, Any]) -> list[str]:
    words = []
    for name, value in options.items():
        words.append("--" + name.rstrip("_").replace("_", "-"))
        if isinstance(value, (list, tuple)):
            words.append(",".join(map(str, value)))
        elif value is not True:
            words.append(str(value))
    return words


def compare(data: Union[DataFrame, str], estimator: Optional[Any] = None, **options: Any) -> Comparison:
    """Trains one problem in three modes, and tells which one to use and why.

    data : a DataFrame of raw columns or with a ``features`` vector, or whatever ``compare --data`` takes
    estimator : one of Triptych's, its PySpark namesake, or a Pipeline that ends with one; its columns, weights and
        penalty define the problem, and ``test=`` takes a DataFrame that scores its fits
    options : those of the command ``compare`` with underscores, such as ``workers=8``,
        ``modes="sync,async"``, ``slow_worker="2:10x"``; ``ignore_columns=["id"]``; True for those without a value
    """
    spark = classic_session("compare", "save the rows and run the command `triptych compare` on them")

    def run(words: Any, rows: Any = None, test: Any = None, java_estimator: Any = None) -> Any:
        comparison = spark._jvm.dev.triptych.cli.Comparison
        with cancellable():
            return comparison.fromPython(spark._jsparkSession, rows, test, java_estimator, words)

    before = None
    if estimator is not None:
        if not isinstance(data, DataFrame):
            raise TypeError(f"data: expected a DataFrame with an estimator, got {type(data).__name__}")
        test = options.pop("test", None)
        if test is not None and not isinstance(test, DataFrame):
            raise TypeError(f"test: expected a DataFrame with an estimator, got {type(test).__name__}")
        if isinstance(estimator, Pipeline) and estimator.getStages():
            *before, estimator = estimator.getStages()
        estimator = _ours(estimator)
        # Stages may be written in Python, so the JVM gets their output.
        features = Pipeline(stages=before or []).fit(data)
        estimator._transfer_params_to_java()
        test_rows = None if test is None else features.transform(test)._jdf
        done = run(_words(options), features.transform(data)._jdf, test_rows, estimator._java_obj)
    elif isinstance(data, DataFrame):
        data.createOrReplaceTempView(_VIEW)
        try:
            done = run(_words(options | {"data": "table:" + _VIEW}))
        finally:
            # The public catalog's dropTempView would also uncache the caller's DataFrame.
            spark._jsparkSession.sessionState().catalog().dropTempView(_VIEW)
    else:
        done = run(_words(options | {"data": data}))
    if done.inputSummary():
        print(done.inputSummary())
    return Comparison(spark, done, estimator, before)
