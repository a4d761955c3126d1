"""Params that Triptych adds to MLlib's estimators. DerivedParamsTest generates this file from Keys.java."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, cast

from pyspark.ml.param import Param, Params, TypeConverters
from pyspark.ml.wrapper import JavaParams

if TYPE_CHECKING:
    from typing_extensions import Self


def _param(name: str, converter: Any, doc: str) -> Param[Any]:
    return Param(Params._dummy(), name, doc, typeConverter=converter)


class DeclaredParams(JavaParams):
    """The params of the training mode, with their setters and getters."""

    mode = _param(
        "mode",
        TypeConverters.toString,
        "training mode: sync (bulk-synchronous, the default), async (parameter server) or gossip (decentralized). "
        "Supported options: sync, async, gossip.",
    )

    def setMode(self, value: str) -> Self:
        """Sets the value of :py:attr:`mode`."""
        self._set(mode=value)
        return self

    def getMode(self) -> str:
        """Returns the value of :py:attr:`mode`."""
        return cast(str, self.getOrDefault(self.mode))

    numWorkers = _param(
        "numWorkers",
        TypeConverters.toInt,
        "number of logical workers (1 to 100000) that exchange every gradient; if not set, the plan chooses replicas, "
        "or at most one worker per task slot",
    )

    def setNumWorkers(self, value: int) -> Self:
        """Sets the value of :py:attr:`numWorkers`."""
        self._set(numWorkers=value)
        return self

    def getNumWorkers(self) -> int:
        """Returns the value of :py:attr:`numWorkers`."""
        return cast(int, self.getOrDefault(self.numWorkers))

    numReplicas = _param(
        "numReplicas",
        TypeConverters.toInt,
        "number of model replicas (1 to 100000) that take local steps on several cores; if not set, at most one per "
        "executor; not used with numWorkers, batchSize or an algorithm of workers",
    )

    def setNumReplicas(self, value: int) -> Self:
        """Sets the value of :py:attr:`numReplicas`."""
        self._set(numReplicas=value)
        return self

    def getNumReplicas(self) -> int:
        """Returns the value of :py:attr:`numReplicas`."""
        return cast(int, self.getOrDefault(self.numReplicas))

    epochs = _param(
        "epochs",
        TypeConverters.toFloat,
        "passes over the data (> 0), counted over all workers together; not used by lbfgs; setting it turns off the "
        "default early stopping and refinement",
    )

    def setEpochs(self, value: float) -> Self:
        """Sets the value of :py:attr:`epochs`."""
        self._set(epochs=value)
        return self

    def getEpochs(self) -> float:
        """Returns the value of :py:attr:`epochs`."""
        return cast(float, self.getOrDefault(self.epochs))

    batchSize = _param(
        "batchSize",
        TypeConverters.toInt,
        "mini-batch size per worker (>= 0), 0 for full batch; if not set, chosen from the number of examples",
    )

    def setBatchSize(self, value: int) -> Self:
        """Sets the value of :py:attr:`batchSize`."""
        self._set(batchSize=value)
        return self

    def getBatchSize(self) -> int:
        """Returns the value of :py:attr:`batchSize`."""
        return cast(int, self.getOrDefault(self.batchSize))

    stepSize = _param(
        "stepSize",
        TypeConverters.toFloat,
        "initial step size (> 0); if not set, tuned on the data",
    )

    def setStepSize(self, value: float) -> Self:
        """Sets the value of :py:attr:`stepSize`."""
        self._set(stepSize=value)
        return self

    def getStepSize(self) -> float:
        """Returns the value of :py:attr:`stepSize`."""
        return cast(float, self.getOrDefault(self.stepSize))

    schedule = _param(
        "schedule",
        TypeConverters.toString,
        "step-size decay; if not set, constant for adagrad and ftrl, else inverse-sqrt. Supported options: constant, "
        "inverse, inverse-sqrt.",
    )

    def setSchedule(self, value: str) -> Self:
        """Sets the value of :py:attr:`schedule`."""
        self._set(schedule=value)
        return self

    def getSchedule(self) -> str:
        """Returns the value of :py:attr:`schedule`."""
        return cast(str, self.getOrDefault(self.schedule))

    optimizer = _param(
        "optimizer",
        TypeConverters.toString,
        "optimizer for mini-batch updates; if not set, AdaGrad with averaged weights. Supported options: sgd, "
        "momentum, nesterov, adagrad, adam, ftrl.",
    )

    def setOptimizer(self, value: str) -> Self:
        """Sets the value of :py:attr:`optimizer`."""
        self._set(optimizer=value)
        return self

    def getOptimizer(self) -> str:
        """Returns the value of :py:attr:`optimizer`."""
        return cast(str, self.getOrDefault(self.optimizer))

    seed = _param(
        "seed",
        TypeConverters.toInt,
        "random seed; by default a hash of the class name",
    )

    def setSeed(self, value: int) -> Self:
        """Sets the value of :py:attr:`seed`."""
        self._set(seed=value)
        return self

    def getSeed(self) -> int:
        """Returns the value of :py:attr:`seed`."""
        return cast(int, self.getOrDefault(self.seed))

    maxWait = _param(
        "maxWait",
        TypeConverters.toFloat,
        "timeout in seconds (> 0) for waits between workers; if not set, three times spark.network.timeout",
    )

    def setMaxWait(self, value: float) -> Self:
        """Sets the value of :py:attr:`maxWait`."""
        self._set(maxWait=value)
        return self

    def getMaxWait(self) -> float:
        """Returns the value of :py:attr:`maxWait`."""
        return cast(float, self.getOrDefault(self.maxWait))

    tracePoints = _param(
        "tracePoints",
        TypeConverters.toInt,
        "number of trace points (>= 4, by default 4) in async and gossip modes; each costs an evaluation of the "
        "objective after training",
    )

    def setTracePoints(self, value: int) -> Self:
        """Sets the value of :py:attr:`tracePoints`."""
        self._set(tracePoints=value)
        return self

    def getTracePoints(self) -> int:
        """Returns the value of :py:attr:`tracePoints`."""
        return cast(int, self.getOrDefault(self.tracePoints))

    refinement = _param(
        "refinement",
        TypeConverters.toBoolean,
        "whether synchronous L-BFGS finishes a convex model after mini-batch training; if not set, it does in async "
        "and gossip modes unless epochs or optimizer is set",
    )

    def setRefinement(self, value: bool) -> Self:
        """Sets the value of :py:attr:`refinement`."""
        self._set(refinement=value)
        return self

    def getRefinement(self) -> bool:
        """Returns the value of :py:attr:`refinement`."""
        return cast(bool, self.getOrDefault(self.refinement))

    validationFraction = _param(
        "validationFraction",
        TypeConverters.toFloat,
        "share of the rows (0 to below 1) that are held out for early stopping; if not set, a few percent for "
        "factorization machines, ALS and networks unless epochs is set, else none",
    )

    def setValidationFraction(self, value: float) -> Self:
        """Sets the value of :py:attr:`validationFraction`."""
        self._set(validationFraction=value)
        return self

    def getValidationFraction(self) -> float:
        """Returns the value of :py:attr:`validationFraction`."""
        return cast(float, self.getOrDefault(self.validationFraction))

    validationIndicatorCol = _param(
        "validationIndicatorCol",
        TypeConverters.toString,
        "name of a boolean column: true marks a validation row, false or null a training row",
    )

    def setValidationIndicatorCol(self, value: str) -> Self:
        """Sets the value of :py:attr:`validationIndicatorCol`."""
        self._set(validationIndicatorCol=value)
        return self

    def getValidationIndicatorCol(self) -> str:
        """Returns the value of :py:attr:`validationIndicatorCol`."""
        return cast(str, self.getOrDefault(self.validationIndicatorCol))

    checkpointDir = _param(
        "checkpointDir",
        TypeConverters.toString,
        "directory for checkpoints; if not set, none are written",
    )

    def setCheckpointDir(self, value: str) -> Self:
        """Sets the value of :py:attr:`checkpointDir`."""
        self._set(checkpointDir=value)
        return self

    def getCheckpointDir(self) -> str:
        """Returns the value of :py:attr:`checkpointDir`."""
        return cast(str, self.getOrDefault(self.checkpointDir))

    checkpointSeconds = _param(
        "checkpointSeconds",
        TypeConverters.toFloat,
        "seconds (> 0) between two checkpoints; if not set, 60",
    )

    def setCheckpointSeconds(self, value: float) -> Self:
        """Sets the value of :py:attr:`checkpointSeconds`."""
        self._set(checkpointSeconds=value)
        return self

    def getCheckpointSeconds(self) -> float:
        """Returns the value of :py:attr:`checkpointSeconds`."""
        if not self.isDefined(self.checkpointSeconds):
            return 60.0
        return cast(float, self.getOrDefault(self.checkpointSeconds))

    resumeFrom = _param(
        "resumeFrom",
        TypeConverters.toString,
        "checkpointDir of an earlier fit to continue; if not set, fit anew",
    )

    def setResumeFrom(self, value: str) -> Self:
        """Sets the value of :py:attr:`resumeFrom`."""
        self._set(resumeFrom=value)
        return self

    def getResumeFrom(self) -> str:
        """Returns the value of :py:attr:`resumeFrom`."""
        return cast(str, self.getOrDefault(self.resumeFrom))

    syncAlgorithm = _param(
        "syncAlgorithm",
        TypeConverters.toString,
        "algorithm for sync mode; lbfgs uses maxIter and tol, the others epochs and stepSize; if not set, "
        "factorization machines and networks with enough rows use sgd. Supported options: gd, sgd, gd-line-search, "
        "local-sgd, svrg, lbfgs.",
    )

    def setSyncAlgorithm(self, value: str) -> Self:
        """Sets the value of :py:attr:`syncAlgorithm`."""
        self._set(syncAlgorithm=value)
        return self

    def getSyncAlgorithm(self) -> str:
        """Returns the value of :py:attr:`syncAlgorithm`."""
        return cast(str, self.getOrDefault(self.syncAlgorithm))

    syncParallelism = _param(
        "syncParallelism",
        TypeConverters.toString,
        "what sync mode partitions: data (rows; if not set) or model (columns and their weights; linear and softmax "
        "models only). Supported options: data, model.",
    )

    def setSyncParallelism(self, value: str) -> Self:
        """Sets the value of :py:attr:`syncParallelism`."""
        self._set(syncParallelism=value)
        return self

    def getSyncParallelism(self) -> str:
        """Returns the value of :py:attr:`syncParallelism`."""
        if not self.isDefined(self.syncParallelism):
            return "data"
        return cast(str, self.getOrDefault(self.syncParallelism))

    aggregation = _param(
        "aggregation",
        TypeConverters.toString,
        "gradient aggregation for sync mode; if not set, usually all-reduce for lbfgs, factorization machines and "
        "networks, else tree. Supported options: tree, reduce-scatter, all-reduce.",
    )

    def setAggregation(self, value: str) -> Self:
        """Sets the value of :py:attr:`aggregation`."""
        self._set(aggregation=value)
        return self

    def getAggregation(self) -> str:
        """Returns the value of :py:attr:`aggregation`."""
        return cast(str, self.getOrDefault(self.aggregation))

    localPasses = _param(
        "localPasses",
        TypeConverters.toInt,
        "maximum passes of local SGD (>= 0) that warm-start lbfgs, in addition to maxIter; if not set, none",
    )

    def setLocalPasses(self, value: int) -> Self:
        """Sets the value of :py:attr:`localPasses`."""
        self._set(localPasses=value)
        return self

    def getLocalPasses(self) -> int:
        """Returns the value of :py:attr:`localPasses`."""
        if not self.isDefined(self.localPasses):
            return 0
        return cast(int, self.getOrDefault(self.localPasses))

    numServers = _param(
        "numServers",
        TypeConverters.toInt,
        "number of parameter servers in async mode (>= 1); if not set, planned",
    )

    def setNumServers(self, value: int) -> Self:
        """Sets the value of :py:attr:`numServers`."""
        self._set(numServers=value)
        return self

    def getNumServers(self) -> int:
        """Returns the value of :py:attr:`numServers`."""
        return cast(int, self.getOrDefault(self.numServers))

    deployment = _param(
        "deployment",
        TypeConverters.toString,
        "where parameter servers run in async mode; auto leaves it to the plan unless numServers is set. Supported "
        "options: auto, driver, executors.",
    )

    def setDeployment(self, value: str) -> Self:
        """Sets the value of :py:attr:`deployment`."""
        self._set(deployment=value)
        return self

    def getDeployment(self) -> str:
        """Returns the value of :py:attr:`deployment`."""
        return cast(str, self.getOrDefault(self.deployment))

    consistency = _param(
        "consistency",
        TypeConverters.toString,
        "consistency model for async mode: bsp (bulk-synchronous), ssp (bounded by staleness) or asp (fully "
        "asynchronous, the default). Supported options: bsp, ssp, asp.",
    )

    def setConsistency(self, value: str) -> Self:
        """Sets the value of :py:attr:`consistency`."""
        self._set(consistency=value)
        return self

    def getConsistency(self) -> str:
        """Returns the value of :py:attr:`consistency`."""
        return cast(str, self.getOrDefault(self.consistency))

    staleness = _param(
        "staleness",
        TypeConverters.toInt,
        "steps a worker may be ahead of the slowest (>= 0) under consistency ssp",
    )

    def setStaleness(self, value: int) -> Self:
        """Sets the value of :py:attr:`staleness`."""
        self._set(staleness=value)
        return self

    def getStaleness(self) -> int:
        """Returns the value of :py:attr:`staleness`."""
        return cast(int, self.getOrDefault(self.staleness))

    pinRows = _param(
        "pinRows",
        TypeConverters.toBoolean,
        "whether workers of async mode and ad-psgd train only on their own rows; if not set, fast workers take over "
        "the rows of slow ones",
    )

    def setPinRows(self, value: bool) -> Self:
        """Sets the value of :py:attr:`pinRows`."""
        self._set(pinRows=value)
        return self

    def getPinRows(self) -> bool:
        """Returns the value of :py:attr:`pinRows`."""
        if not self.isDefined(self.pinRows):
            return False
        return cast(bool, self.getOrDefault(self.pinRows))

    topology = _param(
        "topology",
        TypeConverters.toString,
        "communication graph for gossip mode, such as ring, torus, exponential, one-peer-exponential or complete; if "
        "not set, planned",
    )

    def setTopology(self, value: str) -> Self:
        """Sets the value of :py:attr:`topology`."""
        self._set(topology=value)
        return self

    def getTopology(self) -> str:
        """Returns the value of :py:attr:`topology`."""
        return cast(str, self.getOrDefault(self.topology))

    mixing = _param(
        "mixing",
        TypeConverters.toString,
        "mixing weights for gossip mode; if not set, the topology's default. Supported options: metropolis, uniform, "
        "uniform-without-self, lazy-metropolis, lazy-uniform, symmetrized, fastest, column-stochastic, file.",
    )

    def setMixing(self, value: str) -> Self:
        """Sets the value of :py:attr:`mixing`."""
        self._set(mixing=value)
        return self

    def getMixing(self) -> str:
        """Returns the value of :py:attr:`mixing`."""
        return cast(str, self.getOrDefault(self.mixing))

    gossipAlgorithm = _param(
        "gossipAlgorithm",
        TypeConverters.toString,
        "algorithm for gossip mode; if not set, dpsgd-atc for replicas and gradient-tracking for workers. Supported "
        "options: dpsgd, dpsgd-atc, ad-psgd, gradient-tracking, extra, d2, push-sum, choco, quasi-global-momentum.",
    )

    def setGossipAlgorithm(self, value: str) -> Self:
        """Sets the value of :py:attr:`gossipAlgorithm`."""
        self._set(gossipAlgorithm=value)
        return self

    def getGossipAlgorithm(self) -> str:
        """Returns the value of :py:attr:`gossipAlgorithm`."""
        return cast(str, self.getOrDefault(self.gossipAlgorithm))
