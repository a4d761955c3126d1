"""Tests compare/target/triptych.jar on YARN, HDFS and an S3 server, all started here on loopback.

scenarios:
  s3, hdfs               a cluster-mode job reads there and leaves checkpoints, a report and models
                         that plain MLlib loads; no log has an ERROR, and no log or file the secret key
  s3-resume, hdfs-resume the same, and a client-mode job resumes from the last checkpoint but one
  driver-kill            a cluster-mode train loses its driver, and resumes in its second attempt
  catalog                a cluster-mode job trains on a9a; needs TRIPTYCH_DATASETS_MIRROR
  kills                  SIGKILL to an executor that runs training tasks, at a random moment of a fit
  kills-any-stage        the same for any task of a fit, such as loading or evaluation
  checkpoints            an estimator resumes from its checkpoints on HDFS and on S3
  learner                an incremental learner keeps its folder on HDFS and on S3
  cross-validation       CrossValidator(parallelism=4) on four task slots, with FIFO scheduling
  cross-validation-fair  the same with FAIR scheduling

The last six take a list of fits, as in kills:async,gossip. The fits are default (sync, one worker),
tree, all-reduce, model-parallel, async, gossip (four workers each), async-replicas, gossip-replicas
(one per executor, on a link so slow that the plan puts the servers there too) and mllib.

Needs Linux, JDK 17, Maven, and for S3 either weed or micromamba. Downloads go to target/clusters, as
do the logs. Spark is SPARK_HOME, or else installed as by bin/check-spark-versions.
Exit status: 0 passed, 1 failed, 2 bad arguments, 77 nothing failed but something was skipped.
"""

from __future__ import annotations

import argparse
import functools
import json
import os
import random
import re
import signal
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from yarn_cluster import HERE, MAIN_CLASS, ROOT, SECRET_KEY, WORK, Cluster, Failed, Unavailable, java_tool

MODES = ["sync", "async", "gossip"]
FITS = ["default", "tree", "all-reduce", "model-parallel", "async", "gossip", "async-replicas", "gossip-replicas"]
STORES = {"s3": "s3a://test", "hdfs": "hdfs:///test"}
FIT_SCENARIOS = {
    "kills": FITS,
    "kills-any-stage": FITS,
    "checkpoints": ["default", "tree", "async", "gossip"],
    "learner": ["default", "async", "gossip"],
    "cross-validation": ["gossip", "all-reduce", "async"],
    "cross-validation-fair": ["gossip", "all-reduce", "async"],
}
JOB_SCENARIOS = [*STORES, *(f"{store}-resume" for store in STORES), "driver-kill", "catalog"]
DEFAULT_SCENARIOS = ["s3", "hdfs", "driver-kill", "kills:default,all-reduce", "learner", "cross-validation:gossip"]
SKIPPED = 77
SIGNALS = [signal.SIGINT, signal.SIGTERM, signal.SIGHUP]
# Spark logs this when YARN stops a container of a finished application.
SPARK_SHUTDOWN = "RECEIVED SIGNAL TERM"


def expect(condition: object, problem: str) -> None:
    if not condition:
        raise Failed(problem)


class Store:
    """A file system with training data, seen through a Spark that lacks Triptych."""

    def __init__(self, cluster: Cluster, name: str) -> None:
        self.url = STORES[name]
        self.settings = cluster.s3 if name == "s3" else {}
        self._gateway, self._spark = cluster.plain_spark(f"{name}-mllib", self.settings)
        self._path = self._gateway.jvm.org.apache.hadoop.fs.Path
        self._files = self._path(f"{self.url}/").getFileSystem(self._spark.sparkContext().hadoopConfiguration())
        generator = random.Random(1)
        rows = [[generator.gauss(0, 1) for _ in range(20)] for _ in range(2000)]
        text = "".join(
            f"{int(row[0] - row[1] + generator.gauss(0, 0.3) > 0)} "
            + " ".join(f"{j + 1}:{value:.4f}" for j, value in enumerate(row)) + "\n"
            for row in rows
        )  # fmt: skip
        self.data = f"{self.url}/data.libsvm"
        out = self._files.create(self._path(self.data))
        out.write(bytearray(text.encode()))
        out.close()

    def download(self, url: str, target: Path) -> None:
        self._files.copyToLocalFile(False, self._path(url), self._path(target.as_uri()), True)

    def exists(self, pattern: str) -> bool:
        return bool(self._files.globStatus(self._path(pattern)))

    def delete(self, url: str) -> None:
        expect(self._files.delete(self._path(url), True), f"{url} could not be deleted")

    def accuracy(self, model: str) -> float:
        loaded = self._gateway.jvm.org.apache.spark.ml.classification.LogisticRegressionModel.load(model)
        rows = self._spark.read().format("libsvm").option("numFeatures", "20").load(self.data)
        return float(loaded.transform(rows).selectExpr(self._strings("avg(int(label = prediction))")).head().get(0))

    def _strings(self, text: str) -> Any:
        array = self._gateway.new_array(self._gateway.jvm.String, 1)
        array[0] = text
        return array


class Scenarios:
    def __init__(self, cluster: Cluster, repeat: int, seed: int) -> None:
        self._cluster, self._repeat, self._seed = cluster, repeat, seed
        self._store = functools.cache(lambda name: Store(cluster, name))
        self._first_job = functools.cache(self._write_checkpoints)

    def run(self, scenario: str) -> None:
        name, _, fits = scenario.partition(":")
        if name in FIT_SCENARIOS:
            self._fit(name, fits.split(",") if fits else FIT_SCENARIOS[name])
        elif name == "catalog":
            self._catalog()
        elif name == "driver-kill":
            self._driver_kill()
        elif name.endswith("-resume"):
            self._resume(name.removesuffix("-resume"))
        else:
            self._first_job(name)

    def _job(self, name: str, store: Store, settings: dict[str, object], *arguments: str) -> dict[str, Any]:
        """Runs a command with --out in the store, checks results and logs, and returns the runs by mode."""
        out, copy = f"{store.url}/{name}", self._cluster.logs / f"{name}-out"
        command = ["--class", MAIN_CLASS, self._cluster.jar, *arguments, "--out", out]
        self._cluster.submit(name, store.settings | settings, command, 600)
        store.download(out, copy)
        expect("</html>" in (copy / "report.html").read_text(), f"{copy}/report.html is incomplete")
        hidden = [file.name for file in copy.glob(".*")]
        expect(not hidden, f"{out} still has the temporary files {hidden}")
        self._check_no_secret([*copy.rglob("*"), *self._cluster.application_logs(name)])
        return {run["mode"]: run for run in json.loads((copy / "runs.json").read_text())["runs"]}

    def _compare(self, name: str, store: Store, deploy_mode: str, *arguments: str) -> dict[str, Any]:
        settings: dict[str, object] = {"spark.submit.deployMode": deploy_mode}
        # The pace leaves async mode, which does not pause for checkpoints, the time to write them.
        command = ["compare", "--data", store.data, "--epochs", "4", "--pace", "500ms", *arguments]
        runs = self._job(name, store, settings, *command)
        for mode in MODES:
            accuracy = store.accuracy(f"{store.url}/{name}/weights/{mode}")
            print(f"  {mode}: objective {runs[mode]['finalObjective']:.6f}, accuracy in MLlib {accuracy:.3f}")
            expect(accuracy > 0.9, f"{mode}: expected an accuracy above 0.9")
        return runs

    def _write_checkpoints(self, name: str) -> dict[str, Any]:
        store = self._store(name)
        url, copy = f"{store.url}/checkpoints", self._cluster.logs / f"{name}-checkpoints"
        runs = self._compare(name, store, "cluster", "--checkpoint-dir", url, "--checkpoint-every", "1epochs")
        store.download(url, copy)
        self._check_no_secret(list(copy.rglob("*")))
        self._check_no_error(name)
        return runs

    def _resume(self, name: str) -> None:
        first, store = self._first_job(name), self._store(name)
        copy = self._cluster.logs / f"{name}-checkpoints"
        for folder in {checkpoint.parent for checkpoint in copy.rglob("checkpoint-*")}:
            *older, newest = sorted(folder.glob("checkpoint-*"))
            if older:
                store.delete(f"{store.url}/checkpoints/{newest.relative_to(copy)}")
        runs = self._compare(f"{name}-resume", store, "client", "--resume", f"{store.url}/checkpoints")
        for mode in MODES:
            expect(runs[mode]["settings"].get("resumed") == "yes", f"{mode} did not resume")
            error = abs(runs[mode]["finalObjective"] / first[mode]["finalObjective"] - 1)
            expect(error < (1e-6 if mode == "gossip" else 0.02), f"{mode}: the objective is off by {error:.1e}")
        self._check_no_error(f"{name}-resume")

    def _driver_kill(self) -> None:
        name, store = "driver-kill", self._store("hdfs")
        settings: dict[str, object] = {"spark.submit.deployMode": "cluster", "spark.yarn.maxAppAttempts": 2}
        checkpoints = f"{store.url}/{name}/checkpoints"
        command = ["train", "--mode", "async", "--data", store.data, "--epochs", "12", "--pace", "1s"]
        command += ["--checkpoint-dir", checkpoints, "--checkpoint-every", "1epochs"]
        with ThreadPoolExecutor(1) as threads:
            job = threads.submit(self._job, name, store, settings, *command)
            while not job.done() and not store.exists(f"{checkpoints}/checkpoint-*3"):
                time.sleep(0.2)
            self._cluster.kill_driver()
            run = job.result(600)["async"]
        attempts = {log.parent.name.split("_")[-2] for log in self._cluster.application_logs(name)[1:]}
        expect(len(attempts) == 2, f"expected two attempts, got {sorted(attempts)}")
        expect(run["settings"].get("resumed") == "yes", "the second attempt did not resume")
        accuracy = store.accuracy(f"{store.url}/{name}/weights/async")
        print(f"  resumed: objective {run['finalObjective']:.6f}, accuracy in MLlib {accuracy:.3f}")
        expect(accuracy > 0.9, "expected an accuracy above 0.9")

    def _catalog(self) -> None:
        variable = "TRIPTYCH_DATASETS_MIRROR"
        if not os.environ.get(variable):
            raise Unavailable(f"{variable} is not set")
        settings: dict[str, object] = {"spark.submit.deployMode": "cluster"}
        settings[f"spark.yarn.appMasterEnv.{variable}"] = os.environ[variable]
        run = self._job("catalog", self._store("hdfs"), settings, "train", "--data", "a9a")["sync"]
        accuracy = run["finalTestMetrics"]["accuracy"]
        print(f"  a9a: test accuracy {accuracy:.3f}")
        expect(accuracy > 0.84, "expected a test accuracy above 0.84")
        self._check_no_error("catalog")

    @functools.cached_property
    def _fits_jar(self) -> str:
        classpath = f"{self._cluster.jar}:{self._cluster.spark}/jars/*"
        sources = [HERE / "YarnFits.java", HERE / "ExecutorKiller.java"]
        for command in (
            [java_tool("javac"), "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", classpath, "-d", "fits", *sources],
            [java_tool("jar"), "cf", "fits.jar", "-C", "fits", "."],
        ):
            expect(self._cluster.start("javac", command).wait(300) == 0, f"see {self._cluster.logs}/javac.log")
        return "fits.jar"

    def _fit(self, name: str, fits: list[str]) -> None:
        settings: dict[str, object] = {
            "spark.jars": self._cluster.jar,
            "spark.executor.maxNumFailures": 5 + 6 * self._repeat * len(fits),
            "spark.yarn.scheduler.heartbeat.interval-ms": 500,
            "spark.sql.shuffle.partitions": 4,
            "spark.triptych.linkGbps": 1e-6 if "async-replicas" in fits else 1,
        }
        if name in ("checkpoints", "learner"):
            settings |= self._cluster.s3
        if name.endswith("-fair"):
            # Without this file, jobs in the default pool still run in FIFO order.
            pools = self._cluster.state / "pools.xml"
            pool = "<schedulingMode>FAIR</schedulingMode><weight>1</weight><minShare>0</minShare>"
            pools.write_text(f'<allocations><pool name="default">{pool}</pool></allocations>')
            settings |= {"spark.scheduler.mode": "FAIR", "spark.scheduler.allocation.file": pools.as_uri()}
        log = "-".join([name, *fits])
        command = ["--class", "YarnFits", self._fits_jar, self._repeat, self._seed, *(f"{name}:{fit}" for fit in fits)]
        self._cluster.submit(log, settings, command, 300 + 200 * self._repeat * len(fits))
        self._check_no_secret(self._cluster.application_logs(log))
        if not name.startswith("kills"):
            self._check_no_error(log)

    @staticmethod
    def _check_no_secret(files: list[Path]) -> None:
        for file in filter(Path.is_file, files):
            expect(SECRET_KEY.encode() not in file.read_bytes(), f"{file} contains the secret key")

    def _check_no_error(self, name: str) -> None:
        errors = [
            f"{log}: {line}"
            for log in self._cluster.application_logs(name)
            for line in log.read_text(errors="replace").splitlines()
            if re.match(r"[\d/: ]+ (ERROR|error:) ", line) and SPARK_SHUTDOWN not in line
        ]
        if errors:
            raise Failed(f"the application succeeded but logged {len(errors)} errors, such as {errors[0]}")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        "bin/check-clusters", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "scenarios", nargs="*", default=DEFAULT_SCENARIOS, help=f"default: {' '.join(DEFAULT_SCENARIOS)}"
    )
    parser.add_argument("--repeat", type=int, default=1, metavar="N", help="kills or cross-validations per fit")
    parser.add_argument("--seed", type=int, default=1, help="seed for the moments of the kills")
    parser.add_argument("--jar", type=Path, default=ROOT / "compare/target/triptych.jar", help="another build to test")
    arguments = parser.parse_args()
    fit = "|".join([*FITS, "mllib"])
    known = f"{'|'.join(JOB_SCENARIOS)}|({'|'.join(FIT_SCENARIOS)})(:({fit})(,({fit}))*)?"
    problems = [
        f'unknown scenario "{name}"; see --help' for name in arguments.scenarios if not re.fullmatch(known, name)
    ]
    if any(re.fullmatch("checkpoints:.*mllib.*", name) for name in arguments.scenarios):
        problems.append("checkpoints: MLlib has none; name other fits")
    if any(re.fullmatch("learner:.*(mllib|model-parallel).*", name) for name in arguments.scenarios):
        problems.append("learner: mllib and model-parallel have none; name other fits")
    if arguments.repeat < 1:
        problems.append(f"--repeat: expected at least 1, got {arguments.repeat}")
    if not arguments.jar.is_file():
        problems.append(f"{arguments.jar} is missing; run: mvn -B -DskipTests package")
    if problems:
        parser.exit(2, f"check-clusters: {problems[0]}\n")
    return arguments


def ignore_signals() -> None:
    """Keeps a signal, such as a second Ctrl-C, from interrupting the cleanup."""
    for number in SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def stop(received: int, _: object) -> None:
    ignore_signals()
    sys.exit(128 + received)


def main() -> int:
    arguments = parse_arguments()
    for number in SIGNALS:
        signal.signal(number, stop)
    WORK.mkdir(parents=True, exist_ok=True)
    try:
        if sys.platform != "linux":
            raise Unavailable("they need Linux")
        cluster = Cluster(Path(tempfile.mkdtemp(prefix=time.strftime("run-%H%M%S-"), dir=WORK)), arguments.jar)
    except Unavailable as e:
        print(f"check-clusters: SKIPPED all scenarios: {e}")
        return SKIPPED
    status = 0
    try:
        print(f"check-clusters: logs are in {cluster.logs}", flush=True)
        scenarios = Scenarios(cluster, arguments.repeat, arguments.seed)
        for scenario in arguments.scenarios:
            start = time.monotonic()
            try:
                scenarios.run(scenario)
                result = f"passed in {time.monotonic() - start:.0f} s"
            except Unavailable as e:
                result, status = f"SKIPPED: {e}", status or SKIPPED
            except Failed as e:
                result, status = f"FAILED: {e}", 1
            print(f"check-clusters: {scenario}: {result}", flush=True)
    finally:
        ignore_signals()
        cluster.close()
    return status


if __name__ == "__main__":
    sys.exit(main())
