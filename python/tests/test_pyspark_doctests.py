"""PySpark's own examples of the estimators, as the installed PySpark has them, with the import changed."""
import doctest
import math
import re
from pathlib import Path

import pyspark
import pytest
from pyspark.ml import classification, recommendation, regression, tuning

import triptych.ml
from conftest import classic_only

# What differs by more than one hundredth; docs/models/estimators.md says why.
DIFFERENT = {
    "LinearSVC": {
        "model.coefficients",
        "model.intercept",
        "model.predictRaw(test0.head().features)",
        "result.rawPrediction",
    },
    "FMClassifier": {
        "model.predictRaw(test0.head().features)",
        'model.transform(test0).select("features", "probability").show(10, False)',
        "model.intercept",
        "model.linear",
        "model.factors",
    },
    "FMRegressor": {"model.factors"},
    "MultilayerPerceptronClassifier": {"model.predictRaw(testDF.head().features)"},
}
NUMBER = re.compile(r"(-?\d+\.\d*(?:[Ee]-?\d+)?)(?:\.\.\.)?")


class Runner(doctest.DocTestRunner):
    """Collects the examples that print something else than they say."""

    def __init__(self):
        super().__init__(checker=Numbers(), verbose=False, optionflags=doctest.ELLIPSIS)
        self.different = {}

    def report_failure(self, out, test, example, got):
        self.different[example.source.strip().replace("model2", "model")] = got

    def report_unexpected_exception(self, out, test, example, exc_info):
        self.different[example.source.strip()] = repr(exc_info[1])


class Numbers(doctest.OutputChecker):
    """Compares text as doctest does, and numbers to one hundredth."""

    def check_output(self, want, got, optionflags):
        text, numbers = zip(*(self.split(printed) for printed in (want, got)))
        return super().check_output(*text, optionflags) and all(
            math.isclose(float(a), float(b), rel_tol=0.01, abs_tol=0.01) for a, b in zip(*numbers)
        )

    @staticmethod
    def split(printed):
        unpadded = re.sub(r"--+", "-", re.sub(r" +", "", printed))  # of tables
        return NUMBER.sub("#", unpadded), NUMBER.findall(unpadded)


@classic_only
@pytest.mark.parametrize(
    "module, ours, name",
    [
        (module, ours, name)
        for module, ours in [
            (classification, triptych.ml.classification),
            (recommendation, triptych.ml.recommendation),
            (regression, triptych.ml.regression),
            (tuning, triptych.ml.tuning),
        ]
        for name in ours.__all__
        if getattr(ours, name) is not getattr(module, name)
    ],
)
def test_pysparks_examples_print_what_they_say(spark, tmp_path, module, ours, name):
    text = getattr(module, name).__doc__
    text = re.sub(r"from pyspark\.ml\.(classification|recommendation|regression|tuning)", r"from triptych.ml.\1", text)
    text = text.replace('"data/mllib', f'"{Path(pyspark.__file__).parent}/data/mllib')
    text = text.replace("seed=123", "seed=1")  # draws other weights here, and some get stuck
    names = {**vars(module), name: getattr(ours, name)}
    names.update(spark=spark, sc=spark.sparkContext, temp_path=str(tmp_path))

    runner = Runner()
    runner.run(doctest.DocTestParser().get_doctest(text, names, name, None, 0))

    assert runner.summarize(verbose=False).attempted > 10
    assert set(runner.different) == DIFFERENT.get(name, set()), runner.different
