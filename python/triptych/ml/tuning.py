"""Parameter search with PySpark's folds and models, in which the candidates share work."""

from __future__ import annotations

from typing import TYPE_CHECKING

from pyspark.ml import tuning as _mllib
from pyspark.sql import DataFrame
from pyspark.sql.functions import rand

from triptych.ml._fallback import inherit_names
from triptych.ml._saved_validator import SavedValidator
from triptych.ml._search import counted, fit_best, open_search


class CrossValidator(SavedValidator, _mllib.CrossValidator):
    """K-fold cross-validation. Takes the params of PySpark's class, and returns its ``CrossValidatorModel``."""

    _ORIGINAL = _mllib.CrossValidator

    def _fit(self, dataset: DataFrame) -> _mllib.CrossValidatorModel:
        with open_search(self, dataset, self.getNumFolds()) as search:
            metrics = [search.evaluate(*fold) for fold in self._kFold(search.rows)]
            means, deviations = self._gen_avg_and_std_metrics(counted(self, metrics))
            models = [search.models(fold) for fold in range(len(metrics))] if self.getCollectSubModels() else None
            best = fit_best(self, search, means)
            return self._copyValues(_mllib.CrossValidatorModel(best, means, models, deviations))


class TrainValidationSplit(SavedValidator, _mllib.TrainValidationSplit):
    """Validation on one split. Takes the params of PySpark's class, and returns its ``TrainValidationSplitModel``."""

    _ORIGINAL = _mllib.TrainValidationSplit

    def _fit(self, dataset: DataFrame) -> _mllib.TrainValidationSplitModel:
        with open_search(self, dataset, 1) as search:
            column = f"{self.uid}_rand"  # This is PySpark's split, for which it has no method.
            rows = search.rows.select("*", rand(self.getSeed()).alias(column))
            is_validation = rows[column] >= self.getTrainRatio()
            [metrics] = counted(self, [search.evaluate(rows.filter(~is_validation), rows.filter(is_validation))])
            models = search.models(0) if self.getCollectSubModels() else None
            return self._copyValues(_mllib.TrainValidationSplitModel(fit_best(self, search, metrics), metrics, models))


inherit_names(__name__)
if TYPE_CHECKING:  # Last, because mypy keeps the first definition of a name.
    from pyspark.ml.tuning import *  # type: ignore[assignment, unused-ignore]
