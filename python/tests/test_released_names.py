"""Names and arguments that a release offered keep working."""

import inspect
from pathlib import Path
from pkgutil import resolve_name

import pytest

RELEASED = Path(__file__).with_name("names-7490f2df.txt").read_text(encoding="utf-8").splitlines()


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
