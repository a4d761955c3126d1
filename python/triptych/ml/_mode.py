"""What all of Triptych's estimators have in common."""
from __future__ import annotations

from typing import Any, TypeVar

from pyspark import keyword_only
from pyspark.sql import SparkSession
from pyspark.sql.utils import is_remote

from triptych import _jar
from triptych._cancellation import cancellable
from triptych._classic import classic_session
from triptych.ml._declared import DeclaredParams
from triptych.ml._java_names import JavaNamed, java_class
from triptych.ml._shared import SharedFits

Self = TypeVar("Self", bound="ModeParams")

_NO_JAR = (
    "Spark runs without triptych.jar: begin with triptych.session(), or add triptych.jar() to"
    " spark.jars before Spark (or the Spark Connect server) starts"
)


class ModeParams(DeclaredParams, metaclass=JavaNamed):
    """The training mode and its settings; ``explainParams()`` describes them."""

    # The plan chooses these unless they are set, so a default serves only the getter. As in DefaultValues.java.
    _PLANNED: tuple[str, ...] = tuple(
        "maxIter tol stepSize epochs batchSize schedule optimizer syncAlgorithm numServers topology "
        "gossipAlgorithm".split()
    )

    def __init__(self, **params: Any) -> None:
        super().__init__()  # PySpark makes MLlib's estimator; ours takes its place
        _jar.attach()
        try:
            self._java_obj = self._new_java_obj(java_class(type(self)), self.uid)
        except TypeError as e:
            raise RuntimeError(_NO_JAR) from e
        self._setDefault(mode="sync", consistency="asp", deployment="auto", tracePoints=4)
        if not is_remote():
            self._transfer_params_from_java()
        elif mode := SparkSession.active().conf.get("spark.triptych.mode", None):
            self._setDefault(mode=mode.strip())  # as the server does
        self.setParams(**params)

    def _transfer_params_from_java(self) -> None:
        """Also takes the default mode, which comes from the session or from a saved estimator."""
        super()._transfer_params_from_java()  # type: ignore[misc]
        self._setDefault(mode=self._java_obj.getDefault(self._java_obj.mode()).get())

    @classmethod
    def read(cls) -> Any:
        """Returns a reader for saved estimators of this class."""
        _jar.attach()
        return super().read()  # type: ignore[misc]

    def _fit(self, dataset: Any) -> Any:
        _jar.attach()  # The estimator may be older than the session.
        try:
            with cancellable():
                return super()._fit(dataset)  # type: ignore[misc]
        except Exception as e:
            if "Unsupported ML operator" in str(e):  # what a Spark Connect server says
                raise RuntimeError(_NO_JAR) from None
            raise

    def explain(self, dataset: Any) -> str:
        """Returns the plan that ``fit`` would execute. Reads the data, but does not train."""
        classic_session("explain", "the server logs the plan of a fit")
        self._transfer_params_to_java()
        with cancellable():
            return self._java_obj.explain(dataset._jdf)

    def fitMultiple(self, dataset: Any, paramMaps: Any) -> Any:
        """Fits a model for each param map, as in PySpark, but loads the dataset once."""
        fit = super().fitMultiple  # type: ignore[misc]
        if is_remote() or len(paramMaps) < 2:
            return fit(dataset, paramMaps)
        return SharedFits(dataset, len(paramMaps), lambda shared: fit(shared, paramMaps))

    @keyword_only
    def setParams(self: Self, **params: Any) -> Self:
        """Sets params by name: MLlib's and those of the mode."""
        self._set(**{name: params.pop(name) for name in list(params) if self.hasParam(name)})
        return super().setParams(**params)  # type: ignore[misc]  # It checks the params, and refuses other names.

    def hasDefault(self, param: Any) -> bool:
        """Returns whether a param has a default, which one that the plan chooses has not."""
        return super().hasDefault(param) and self._resolveParam(param).name not in self._PLANNED

    def extractParamMap(self, extra: Any = None) -> Any:
        """Returns the defaults and the values that are set. Setting all of them changes no fit."""
        values = {param: value for param, value in super().extractParamMap().items() if self.isDefined(param)}
        return {**values, **(extra or {})}
