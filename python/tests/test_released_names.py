"""Names and arguments that a release offered keep working."""

import inspect
from pathlib import Path
from pkgutil import resolve_name

import pytest
from conftest import classic_only

import triptych

RELEASED = sorted(
    {line for file in Path(__file__).parent.glob("names-*.txt") for line in file.read_text("utf-8").splitlines()}
)


@pytest.mark.parametrize("entry", RELEASED)
def test_released_name_keeps_its_arguments(entry):
    name, _, arguments = entry.partition("(")

    member = resolve_name(name)

    assert inspect.isfunction(member) == bool(arguments)
    if arguments:
        signature = inspect.signature(member)
        current = [str(each.replace(annotation=each.empty)) for each in signature.parameters.values()]
        named = [each for each in arguments[:-1].split(", ") if each and not each.startswith("**")]
        assert current[: len(named)] == named
        signature.bind(*named, **({"any_option": 1} if "**" in arguments else {}))


@pytest.mark.parametrize(
    "target",
    [
        "classification:FMClassifier",
        "classification:LinearSVC",
        "classification:LogisticRegression",
        "classification:MultilayerPerceptronClassifier",
        "regression:FMRegressor",
        "regression:LinearRegression",
    ],
)
def test_top_level_estimator_is_a_deprecated_alias(target):
    module, name = target.split(":")

    with pytest.warns(FutureWarning, match=f"triptych.ml.{module}"):
        estimator = resolve_name(f"triptych:{name}")

    assert estimator is resolve_name(f"triptych.ml.{target}")
    assert name not in dir(triptych)


def test_unknown_name_is_still_missing():
    assert not hasattr(triptych, "RandomForest")


@classic_only
def test_program_of_release_35fa6eb3_runs(data):
    with pytest.warns(FutureWarning):
        from triptych import LogisticRegression, trace

    model = LogisticRegression(regParam=0.01, mode="async", numWorkers=4).fit(data)

    assert trace(model).collect()[-1].objective < 0.3
