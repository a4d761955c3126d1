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
        "training mode: sync (bulk-synchronous), async (parameter server) or gossip (decentralized); if not set, "
        "sync, or async for the estimators on IDs. Supported options: sync, async, gossip.",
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
        "number of workers (1 to 100000) that exchange every gradient, instead of replicas; if not set, replicas, or "
        "at most one worker per task slot",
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
        "number of replicas (1 to 100000), the copies of the model that train on mini-batches; if not set, planned "
        "from the data and the executors",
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
        "number of passes over the data (> 0) in mini-batch training; turns off the default early stopping and "
        "refinement; if not set, planned",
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
        "number of rows in the mini-batch of a worker or replica, or 0 for all rows of a worker; if not set, planned "
        "from the number of rows",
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
        "initial step size (> 0) of mini-batch training; if not set, planned from the data",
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
        "decay of the step size; if not set, constant for adagrad and ftrl, otherwise inverse-sqrt. Supported "
        "options: constant, inverse, inverse-sqrt.",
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
        "update rule of mini-batch training; if not set, planned for the model, usually AdaGrad. Supported options: "
        "sgd, momentum, nesterov, adagrad, adam, ftrl.",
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
        "random seed for the initial weights, the mini-batches and the validation rows; if not set, a hash of the "
        "class name",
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
        "timeout in seconds (> 0) for any wait between workers; if not set, three times spark.network.timeout",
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
        "number of points in the trace (>= 4); each costs async and gossip an evaluation of the objective; if not "
        "set, 4",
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
        "whether synchronous L-BFGS takes a linear model to the optimum after mini-batch training; if not set, true "
        "in async and gossip modes, unless epochs or optimizer is set",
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
        "share of the rows (below 1) that are held out for early stopping; 0 turns early stopping off; if not set, a "
        "few percent for models that can overfit, otherwise 0",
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
        "name of a boolean column in which true marks a validation row, for early stopping on rows of your choice; if "
        "not set, validationFraction applies",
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
        "directory for checkpoints, on any Hadoop file system; if not set, no checkpoints",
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
        "the checkpointDir of an interrupted fit, to continue it; if not set, a new fit",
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
        "algorithm of sync mode; lbfgs uses maxIter and tol, the others epochs and stepSize; if not set, lbfgs for "
        "linear models, sgd for factorization machines and MLPs. Supported options: gd, sgd, gd-line-search, "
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
        "what the workers divide: data (the rows) or model (the features, for linear models with far more features "
        "than rows); if not set, data. Supported options: data, model.",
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
        "how gradients are summed: tree (a Spark job for each sum), all-reduce (among long-running tasks) or "
        "reduce-scatter (the same, but each task updates a slice of the weights); if not set, all-reduce for "
        "factorization machines and MLPs; for lbfgs, usually all-reduce in local mode and tree on a cluster. "
        "Supported options: tree, reduce-scatter, all-reduce.",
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
        "maximum number of passes of local AdaGrad that warm-start lbfgs, in addition to maxIter; if not set, 0",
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
        "number of shards (>= 1) into which the parameter server divides the weights; if not set, planned",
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
        "where the parameter servers run: driver, executors or auto (as planned, or in the driver if numServers is "
        "set); if not set, auto. Supported options: auto, driver, executors.",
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
        "how far a worker may lead the slowest: asp (without limit), ssp (by staleness steps) or bsp (not at all); if "
        "not set, asp. Supported options: bsp, ssp, asp.",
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
        "number of steps (>= 0) by which a worker may lead the slowest; required by consistency ssp; if not set, no "
        "bound",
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
        "whether workers of async mode and ad-psgd keep to their own rows, instead of taking over those of "
        "stragglers; if not set, false",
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
        "graph in which the nodes average their weights, such as ring, torus, exponential or complete; if not set, "
        "one-peer-exponential for replicas, exponential for workers",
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
        "rule for the weights with which a node averages its neighbors; if not set, chosen for the topology. "
        "Supported options: metropolis, uniform, uniform-without-self, lazy-metropolis, lazy-uniform, symmetrized, "
        "fastest, column-stochastic, file.",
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
        "how a node combines its gradient steps with averaging; if not set, dpsgd-atc for replicas, gradient-tracking "
        "for workers. Supported options: dpsgd, dpsgd-atc, ad-psgd, gradient-tracking, extra, d2, push-sum, choco, "
        "quasi-global-momentum.",
    )

    def setGossipAlgorithm(self, value: str) -> Self:
        """Sets the value of :py:attr:`gossipAlgorithm`."""
        self._set(gossipAlgorithm=value)
        return self

    def getGossipAlgorithm(self) -> str:
        """Returns the value of :py:attr:`gossipAlgorithm`."""
        return cast(str, self.getOrDefault(self.gossipAlgorithm))
