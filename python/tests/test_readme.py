import re
from pathlib import Path

from conftest import classic_only
from pyspark.ml.linalg import Vectors


def test_the_readmes_program_runs(spark, capsys):
    text = (Path(__file__).parents[1] / "README.md").read_text(encoding="utf-8")
    [program] = re.findall(r"```python\n(.*?)```", text, re.DOTALL)

    exec(program, {})

    assert "[" in capsys.readouterr().out


@classic_only
def test_the_first_example_of_the_projects_readme_runs(spark):
    root = Path(__file__).parents[2]
    training = spark.createDataFrame([(k % 2, Vectors.dense(k % 2 + k / 50)) for k in range(40)], ["label", "features"])
    names = {"training": training}
    [program] = re.findall(r"```python\n(.*?)```", (root / "README.md").read_text(encoding="utf-8"), re.DOTALL)

    exec(program, names)  # noqa: S102

    assert names["model"].coefficients[0] > 0
