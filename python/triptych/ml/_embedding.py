"""What the estimators and models on ID columns have in common. They have no namesakes in PySpark."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, cast

from pyspark.ml.param import Param, Params, TypeConverters
from pyspark.ml.param.shared import (
    HasFeaturesCol,
    HasLabelCol,
    HasMaxIter,
    HasPredictionCol,
    HasProbabilityCol,
    HasRawPredictionCol,
    HasRegParam,
    HasWeightCol,
)
from pyspark.ml.util import JavaMLReadable, JavaMLWritable
from pyspark.ml.wrapper import JavaEstimator, JavaModel

from triptych import _jar
from triptych._classic import require_classic
from triptych.ml._incremental import Incremental
from triptych.ml._java_names import JavaNamed
from triptych.ml._mode import ModeParams

if TYPE_CHECKING:
    from pyspark.ml.linalg import Vector
    from pyspark.sql import DataFrame
    from typing_extensions import Self

_OVER_CONNECT = "use FeatureHasher and FMClassifier or FMRegressor"


class EmbeddingColumns(HasFeaturesCol, HasLabelCol, HasPredictionCol):
    """The input and output columns. ``featuresCol`` is optional."""

    idCols: Param[list[str]] = Param(
        Params._dummy(), "idCols", "columns of IDs: strings, integers, or arrays of them", TypeConverters.toListString
    )

    def __init__(self, *args: Any) -> None:
        super().__init__(*args)
        self._setDefault(featuresCol="")

    def getIdCols(self) -> list[str]:
        """Returns the value of :py:attr:`idCols`."""
        return cast("list[str]", self.getOrDefault(self.idCols))

    def setIdCols(self, value: list[str]) -> Self:
        """Sets the value of :py:attr:`idCols`."""
        self._set(idCols=value)
        return self

    def setFeaturesCol(self, value: str) -> Self:
        """Sets the value of :py:attr:`featuresCol`."""
        self._set(featuresCol=value)
        return self

    def setLabelCol(self, value: str) -> Self:
        """Sets the value of :py:attr:`labelCol`."""
        self._set(labelCol=value)
        return self

    def setPredictionCol(self, value: str) -> Self:
        """Sets the value of :py:attr:`predictionCol`."""
        self._set(predictionCol=value)
        return self


class ClassColumns(HasProbabilityCol, HasRawPredictionCol):
    """The further output columns of a classifier."""

    def setProbabilityCol(self, value: str) -> Self:
        """Sets the value of :py:attr:`probabilityCol`."""
        self._set(probabilityCol=value)
        return self

    def setRawPredictionCol(self, value: str) -> Self:
        """Sets the value of :py:attr:`rawPredictionCol`."""
        self._set(rawPredictionCol=value)
        return self


class EmbeddingModel(JavaModel, EmbeddingColumns, JavaMLWritable, JavaMLReadable[Any], metaclass=JavaNamed):
    """A factorization machine on ID columns."""

    @classmethod
    def read(cls) -> Any:
        """Returns a reader for saved models of this class."""
        require_classic(cls.__name__, _OVER_CONNECT)
        _jar.attach()
        return super().read()

    @property
    def embeddings(self) -> DataFrame:
        """A row for each entry: ``column``, ``id``, ``count``, ``weight``, ``factors`` and ``shared``."""
        return cast("DataFrame", self._call_java("embeddings"))

    @property
    def intercept(self) -> float:
        """The part of the score that all rows have."""
        return cast(float, self._call_java("intercept"))

    @property
    def featureMeans(self) -> Vector:
        """What is subtracted from each numeric feature; 0 for those that are mostly zero."""
        return cast("Vector", self._call_java("featureMeans"))

    @property
    def featureScales(self) -> Vector:
        """What each numeric feature is then multiplied by."""
        return cast("Vector", self._call_java("featureScales"))


class _Unnamed(JavaEstimator[Any], JavaMLWritable, JavaMLReadable[Any]):
    """Takes the place of PySpark's estimator behind ``ModeParams``."""

    def setParams(self, **unknown: Any) -> Self:
        if unknown:
            raise TypeError(f"setParams() got an unexpected keyword argument {next(iter(unknown))!r}")
        return self


class EmbeddingEstimator(ModeParams, Incremental, _Unnamed, EmbeddingColumns, HasMaxIter, HasRegParam, HasWeightCol):
    """Fits a factorization machine on ID columns, in mode async by default."""

    _MODEL: type[EmbeddingModel]
    _PLANNED = (*ModeParams._PLANNED, "regParam")

    factorSize: Param[int] = Param(
        Params._dummy(), "factorSize", "factors of each ID; 0 for a linear model", TypeConverters.toInt
    )
    minCount: Param[int] = Param(
        Params._dummy(),
        "minCount",
        "rows in which an ID must occur to get an entry of its own (>= 1)",
        TypeConverters.toInt,
    )

    def __init__(self, **params: Any) -> None:
        require_classic(type(self).__name__, _OVER_CONNECT)
        super().__init__(**params)
        self._setDefault(maxIter=100, regParam=0.0)

    def _create_model(self, java_model: Any) -> Any:
        return self._MODEL(java_model)

    def getFactorSize(self) -> int:
        """Returns the value of :py:attr:`factorSize`."""
        return cast(int, self.getOrDefault(self.factorSize))

    def setFactorSize(self, value: int) -> Self:
        """Sets the value of :py:attr:`factorSize`."""
        self._set(factorSize=value)
        return self

    def getMinCount(self) -> int:
        """Returns the value of :py:attr:`minCount`."""
        return cast(int, self.getOrDefault(self.minCount))

    def setMinCount(self, value: int) -> Self:
        """Sets the value of :py:attr:`minCount`."""
        self._set(minCount=value)
        return self

    def setMaxIter(self, value: int) -> Self:
        """Sets the value of :py:attr:`maxIter`."""
        self._set(maxIter=value)
        return self

    def setRegParam(self, value: float) -> Self:
        """Sets the value of :py:attr:`regParam`."""
        self._set(regParam=value)
        return self

    def setWeightCol(self, value: str) -> Self:
        """Sets the value of :py:attr:`weightCol`."""
        self._set(weightCol=value)
        return self
