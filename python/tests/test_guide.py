"""Runs the programs of the guide, and compares what they print with the output that it shows."""

import re
from pathlib import Path

import pytest
from conftest import classic_only

ROOT = Path(__file__).parents[2]
NUMBER = re.compile(r"\d+\.\d+")
PAGES = ["start/tutorial", "models/linear", "models/factorization-machines", "models/mlp", "models/recommenders"]
PAGES += ["models/word2vec", "tasks/tuning"]


@classic_only
@pytest.mark.parametrize("page", PAGES)
def test_the_programs_print_what_the_page_shows(page, spark, tmp_path, capsys):
    text = (ROOT / "docs" / f"{page}.md").read_text(encoding="utf-8")
    shown = "".join(re.findall(r"```text\n(.*?)```", text, re.DOTALL))
    names = {}

    for program in re.findall(r"```python\n(.*?)```", text, re.DOTALL):
        exec(program.replace('"/tmp/', f'"{tmp_path}/').replace('"docs/', f'"{ROOT}/docs/'), names)  # noqa: S102

    printed = capsys.readouterr().out
    assert NUMBER.sub("#", printed) == NUMBER.sub("#", shown) != ""
    numbers = [[float(number) for number in NUMBER.findall(output)] for output in (printed, shown)]
    assert numbers[0] == pytest.approx(numbers[1], abs=0.025)
