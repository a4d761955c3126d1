"""Params that Triptych adds to MLlib's estimators."""
from __future__ import annotations

from typing import Any, TypeVar

from pyspark import keyword_only
from pyspark.ml.param import Param, Params, TypeConverters
from pyspark.ml.wrapper import JavaParams
from pyspark.sql.utils import is_remote

from triptych import _jar
from triptych._classic import classic_session
from triptych.ml._java_names import JavaNamed, java_class
from triptych.ml._shared import SharedFits

Self = TypeVar("Self", bound="ModeParams")

_NO_JAR = (
    "Spark runs without triptych.jar: begin with triptych.session(), or add triptych.jar() to"
    " spark.jars before Spark (or the Spark Connect server) starts"
)


def _param(name: str, converter: Any, doc: str) -> Param[Any]:
    return Param(Params._dummy(), name, doc, typeConverter=converter)


class ModeParams(JavaParams, metaclass=JavaNamed):
    """The training mode and its settings.

    mode : ``sync`` (the default), ``async`` (parameter server) or ``gossip``
    numWorkers : logical workers that exchange every gradient; by default the plan chooses replicas,
        or at most one worker per task slot
    seed : random seed
    syncAlgorithm : ``lbfgs`` uses maxIter and tol, others epochs and stepSize; by default ``sgd`` for
        factorization machines and networks with enough rows, else ``lbfgs``
    syncParallelism : ``data`` (the default) partitions rows, ``model`` columns and their weights
    aggregation : ``tree``, ``all-reduce`` or ``reduce-scatter`` for sync mode; by default all-reduce
        for ``lbfgs`` in local mode or with one worker, else tree
    numReplicas : model replicas that take local steps on several cores; by default at most one per
        executor. Not used with numWorkers, batchSize or an algorithm of workers
    localPasses : maximum passes of local SGD that warm-start ``lbfgs`` (default: none)
    epochs : passes over the data, counted over all workers together (default: planned);
        setting it turns off the default early stopping and refinement
    validationIndicatorCol : boolean column that marks validation rows; training stops when their
        loss no longer improves, and the model has the weights with the lowest one
    validationFraction : share of the rows to hold out for the same purpose; by default a few percent
        for factorization machines, ALS and networks unless epochs is set, else none
    refinement : whether synchronous L-BFGS finishes a convex model after mini-batch training; by
        default it does in async and gossip modes unless epochs or optimizer is set
    batchSize : mini-batch size per worker, 0 for full batch; by default chosen from the data
    stepSize : initial step size; by default tuned on a sample
    schedule : step-size decay; the default depends on the optimizer
    optimizer : optimizer for mini-batch updates; by default AdaGrad with averaged weights
    consistency : consistency model for async mode: ``bsp``, ``ssp`` or ``asp`` (the default)
    staleness : steps that a worker may be ahead of the slowest one with ``ssp``
    pinRows : keeps rows with their workers; by default, fast asynchronous workers take over those of slow ones
    numServers : number of parameter servers in async mode (default: planned)
    deployment : where parameter servers run: ``auto`` (the default), ``driver`` or ``executors``
    topology : communication graph for gossip mode (default: planned)
    mixing : mixing weights for gossip mode; the default depends on the topology
    gossipAlgorithm : algorithm for gossip mode; by default ``dpsgd-atc`` for replicas and
        ``gradient-tracking`` for workers
    tracePoints : number of ``triptych.trace`` points in async and gossip modes (default: 4)
    maxWait : worker timeout in seconds (default: three times ``spark.network.timeout``)
    checkpointDir : directory for checkpoints, on any Hadoop file system (default: none)
    checkpointSeconds : seconds between two checkpoints (default: 60)
    resumeFrom : ``checkpointDir`` of an earlier fit with the same data and params, to continue
    """

    mode = _param("mode", TypeConverters.toString, "sync, async or gossip")
    numWorkers = _param("numWorkers", TypeConverters.toInt, "logical workers (>= 1)")
    seed = _param("seed", TypeConverters.toInt, "random seed")
    syncAlgorithm = _param("syncAlgorithm", TypeConverters.toString, "algorithm for sync mode")
    syncParallelism = _param("syncParallelism", TypeConverters.toString, "data or model, for sync mode")
    aggregation = _param("aggregation", TypeConverters.toString, "gradient aggregation for sync mode")
    numReplicas = _param("numReplicas", TypeConverters.toInt, "model replicas that take local steps (>= 1)")
    localPasses = _param("localPasses", TypeConverters.toInt, "warm-start passes for lbfgs (>= 0)")
    epochs = _param("epochs", TypeConverters.toFloat, "passes over the data (> 0)")
    refinement = _param("refinement", TypeConverters.toBoolean, "whether L-BFGS follows mini-batch training")
    batchSize = _param("batchSize", TypeConverters.toInt, "mini-batch size, 0 for full batch")
    stepSize = _param("stepSize", TypeConverters.toFloat, "initial step size (> 0)")
    schedule = _param("schedule", TypeConverters.toString, "step-size decay")
    optimizer = _param("optimizer", TypeConverters.toString, "optimizer for mini-batch updates")
    consistency = _param("consistency", TypeConverters.toString, "bsp, ssp or asp")
    staleness = _param("staleness", TypeConverters.toInt, "staleness bound for ssp (>= 0)")
    pinRows = _param("pinRows", TypeConverters.toBoolean, "whether rows stay with slow asynchronous workers")
    numServers = _param("numServers", TypeConverters.toInt, "parameter servers (>= 1)")
    deployment = _param("deployment", TypeConverters.toString, "auto, driver or executors")
    topology = _param("topology", TypeConverters.toString, "communication graph for gossip mode")
    mixing = _param("mixing", TypeConverters.toString, "mixing weights for gossip mode")
    gossipAlgorithm = _param("gossipAlgorithm", TypeConverters.toString, "algorithm for gossip mode")
    tracePoints = _param("tracePoints", TypeConverters.toInt, "trace points (>= 4)")
    maxWait = _param("maxWait", TypeConverters.toFloat, "worker timeout in seconds")
    checkpointDir = _param("checkpointDir", TypeConverters.toString, "directory for checkpoints")
    checkpointSeconds = _param("checkpointSeconds", TypeConverters.toFloat, "seconds between checkpoints (> 0)")
    resumeFrom = _param("resumeFrom", TypeConverters.toString, "checkpointDir of an earlier fit to continue")
    validationIndicatorCol = _param("validationIndicatorCol", TypeConverters.toString, "true for validation rows")
    validationFraction = _param("validationFraction", TypeConverters.toFloat, "share of the rows to hold out")

    # The plan chooses these unless they are set, so a default serves only the getter. As in DefaultValues.java.
    _PLANNED: tuple[str, ...] = tuple(
        "tol stepSize epochs batchSize schedule optimizer syncAlgorithm numServers topology gossipAlgorithm".split()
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
        self.setParams(**params)

    @classmethod
    def read(cls) -> Any:
        """Returns a reader for saved estimators of this class."""
        _jar.attach()
        return super().read()  # type: ignore[misc]

    def _fit(self, dataset: Any) -> Any:
        _jar.attach()  # The estimator may be older than the session.
        try:
            return super()._fit(dataset)  # type: ignore[misc]
        except Exception as e:
            if "Unsupported ML operator" in str(e):  # what a Spark Connect server says
                raise RuntimeError(_NO_JAR) from None
            raise

    def explain(self, dataset: Any) -> str:
        """Returns the plan that ``fit`` would execute. Reads the data, but does not train."""
        classic_session("explain", "the server logs the plan of a fit")
        self._transfer_params_to_java()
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

    def setMode(self: Self, value: str) -> Self:
        """Sets the training mode: sync, async or gossip."""
        return self._set(mode=value)

    def getMode(self) -> str:
        """Returns the training mode: sync, async or gossip."""
        return self.getOrDefault(self.mode)

    def setNumWorkers(self: Self, value: int) -> Self:
        """Sets the number of logical workers."""
        return self._set(numWorkers=value)

    def getNumWorkers(self) -> int:
        """Returns the number of logical workers."""
        return self.getOrDefault(self.numWorkers)

    def setSeed(self: Self, value: int) -> Self:
        """Sets the random seed."""
        return self._set(seed=value)

    def getSeed(self) -> int:
        """Returns the random seed."""
        return self.getOrDefault(self.seed)

    def setSyncAlgorithm(self: Self, value: str) -> Self:
        """Sets the algorithm for sync mode."""
        return self._set(syncAlgorithm=value)

    def getSyncAlgorithm(self) -> str:
        """Returns the algorithm for sync mode."""
        return self.getOrDefault(self.syncAlgorithm)

    def setSyncParallelism(self: Self, value: str) -> Self:
        """Sets what sync mode partitions: data (rows) or model (columns and their weights)."""
        return self._set(syncParallelism=value)

    def getSyncParallelism(self) -> str:
        """Returns what sync mode partitions."""
        return self.getOrDefault(self.syncParallelism) if self.isDefined(self.syncParallelism) else "data"

    def setAggregation(self: Self, value: str) -> Self:
        """Sets how sync mode sums gradients: tree, all-reduce or reduce-scatter."""
        return self._set(aggregation=value)

    def getAggregation(self) -> str:
        """Returns how sync mode sums gradients."""
        return self.getOrDefault(self.aggregation)

    def setRefinement(self: Self, value: bool) -> Self:
        """Sets whether synchronous L-BFGS finishes a convex model after mini-batch training."""
        return self._set(refinement=value)

    def getRefinement(self) -> bool:
        """Returns whether synchronous L-BFGS finishes a convex model, if that was set."""
        return self.getOrDefault(self.refinement)

    def setNumReplicas(self: Self, value: int) -> Self:
        """Sets the number of model replicas that take local steps."""
        return self._set(numReplicas=value)

    def getNumReplicas(self) -> int:
        """Returns the number of model replicas that take local steps."""
        return self.getOrDefault(self.numReplicas)

    def setLocalPasses(self: Self, value: int) -> Self:
        """Sets the maximum passes of local SGD that warm-start L-BFGS."""
        return self._set(localPasses=value)

    def getLocalPasses(self) -> int:
        """Returns the maximum passes of local SGD that warm-start L-BFGS."""
        return self.getOrDefault(self.localPasses) if self.isDefined(self.localPasses) else 0

    def setCheckpointDir(self: Self, value: str) -> Self:
        """Sets the directory for checkpoints."""
        return self._set(checkpointDir=value)

    def getCheckpointDir(self) -> str:
        """Returns the directory for checkpoints."""
        return self.getOrDefault(self.checkpointDir)

    def setCheckpointSeconds(self: Self, value: float) -> Self:
        """Sets the seconds between two checkpoints."""
        return self._set(checkpointSeconds=value)

    def getCheckpointSeconds(self) -> float:
        """Returns the seconds between two checkpoints."""
        return self.getOrDefault(self.checkpointSeconds) if self.isDefined(self.checkpointSeconds) else 60.0

    def setResumeFrom(self: Self, value: str) -> Self:
        """Sets the checkpoint directory of an earlier fit to continue."""
        return self._set(resumeFrom=value)

    def getResumeFrom(self) -> str:
        """Returns the checkpoint directory of an earlier fit to continue."""
        return self.getOrDefault(self.resumeFrom)

    def setEpochs(self: Self, value: float) -> Self:
        """Sets the passes over the data."""
        return self._set(epochs=value)

    def getEpochs(self) -> float:
        """Returns the passes over the data."""
        return self.getOrDefault(self.epochs)

    def setBatchSize(self: Self, value: int) -> Self:
        """Sets the mini-batch size per worker, 0 for full batch."""
        return self._set(batchSize=value)

    def getBatchSize(self) -> int:
        """Returns the mini-batch size per worker, 0 for full batch."""
        return self.getOrDefault(self.batchSize)

    def setStepSize(self: Self, value: float) -> Self:
        """Sets the initial step size."""
        return self._set(stepSize=value)

    def getStepSize(self) -> float:
        """Returns the initial step size."""
        return self.getOrDefault(self.stepSize)

    def setSchedule(self: Self, value: str) -> Self:
        """Sets the step-size decay."""
        return self._set(schedule=value)

    def getSchedule(self) -> str:
        """Returns the step-size decay."""
        return self.getOrDefault(self.schedule)

    def setOptimizer(self: Self, value: str) -> Self:
        """Sets the optimizer for mini-batch updates."""
        return self._set(optimizer=value)

    def getOptimizer(self) -> str:
        """Returns the optimizer for mini-batch updates."""
        return self.getOrDefault(self.optimizer)

    def setConsistency(self: Self, value: str) -> Self:
        """Sets the consistency model for async mode: bsp, ssp or asp."""
        return self._set(consistency=value)

    def getConsistency(self) -> str:
        """Returns the consistency model for async mode: bsp, ssp or asp."""
        return self.getOrDefault(self.consistency)

    def setStaleness(self: Self, value: int) -> Self:
        """Sets the staleness bound for ssp."""
        return self._set(staleness=value)

    def getStaleness(self) -> int:
        """Returns the staleness bound for ssp."""
        return self.getOrDefault(self.staleness)

    def setPinRows(self: Self, value: bool) -> Self:
        """Sets whether asynchronous workers train only on their own rows."""
        return self._set(pinRows=value)

    def getPinRows(self) -> bool:
        """Returns whether asynchronous workers train only on their own rows."""
        return self.isDefined(self.pinRows) and self.getOrDefault(self.pinRows)

    def setNumServers(self: Self, value: int) -> Self:
        """Sets the number of parameter servers."""
        return self._set(numServers=value)

    def getNumServers(self) -> int:
        """Returns the number of parameter servers."""
        return self.getOrDefault(self.numServers)

    def setDeployment(self: Self, value: str) -> Self:
        """Sets where parameter servers run: auto, driver or executors."""
        return self._set(deployment=value)

    def getDeployment(self) -> str:
        """Returns where parameter servers run: auto, driver or executors."""
        return self.getOrDefault(self.deployment)

    def setTopology(self: Self, value: str) -> Self:
        """Sets the communication graph for gossip mode."""
        return self._set(topology=value)

    def getTopology(self) -> str:
        """Returns the communication graph for gossip mode."""
        return self.getOrDefault(self.topology)

    def setMixing(self: Self, value: str) -> Self:
        """Sets the mixing weights for gossip mode."""
        return self._set(mixing=value)

    def getMixing(self) -> str:
        """Returns the mixing weights for gossip mode."""
        return self.getOrDefault(self.mixing)

    def setGossipAlgorithm(self: Self, value: str) -> Self:
        """Sets the algorithm for gossip mode."""
        return self._set(gossipAlgorithm=value)

    def getGossipAlgorithm(self) -> str:
        """Returns the algorithm for gossip mode."""
        return self.getOrDefault(self.gossipAlgorithm)

    def setTracePoints(self: Self, value: int) -> Self:
        """Sets the number of trace points."""
        return self._set(tracePoints=value)

    def getTracePoints(self) -> int:
        """Returns the number of trace points."""
        return self.getOrDefault(self.tracePoints)

    def setMaxWait(self: Self, value: float) -> Self:
        """Sets the worker timeout in seconds."""
        return self._set(maxWait=value)

    def getMaxWait(self) -> float:
        """Returns the worker timeout in seconds."""
        return self.getOrDefault(self.maxWait)

    def setValidationIndicatorCol(self: Self, value: str) -> Self:
        """Sets the boolean column that marks validation rows."""
        return self._set(validationIndicatorCol=value)

    def getValidationIndicatorCol(self) -> str:
        """Returns the boolean column that marks validation rows."""
        return self.getOrDefault(self.validationIndicatorCol)

    def setValidationFraction(self: Self, value: float) -> Self:
        """Sets the share of the rows to hold out for early stopping; 0 for none."""
        return self._set(validationFraction=value)

    def getValidationFraction(self) -> float:
        """Returns the share of the rows to hold out for early stopping, if that was set."""
        return self.getOrDefault(self.validationFraction)
