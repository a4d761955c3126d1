"""``python -m triptych SCRIPT [ARGUMENT ...]`` runs an unmodified PySpark script with Triptych's estimators."""

from __future__ import annotations

import runpy
import sys
from pathlib import Path
from typing import Any

from pyspark.sql import DataFrame
from pyspark.sql.utils import is_remote

from triptych import _jar
from triptych.ml import ModeParams
from triptych.ml._estimators import REPLACEMENTS

USAGE = "usage: python -m triptych SCRIPT [ARGUMENT ...]"


def _redirect_fit(original: Any, replacement: Any) -> None:
    """Replaces only the fit of PySpark's namesake, so that its params and saved files stay PySpark's."""
    original_fit = original._fit

    def fit(self: Any, dataset: DataFrame) -> Any:
        if not isinstance(self, ModeParams):
            return self._copyValues(replacement())._fit(dataset)
        if not is_remote():
            _jar.ship(dataset.sparkSession.sparkContext)
        return original_fit(self, dataset)

    original._fit = fit


def main(arguments: list[str]) -> int:
    if arguments[:1] in (["-h"], ["--help"]):
        print(USAGE)
        return 0
    if not arguments or not Path(arguments[0]).is_file():
        problem = f"{arguments[0]}: no such file" if arguments else "expected a PySpark script"
        print(f"triptych: {problem}; {USAGE}", file=sys.stderr)
        return 2
    for original, replacement in REPLACEMENTS.items():
        _redirect_fit(original, replacement)
    _jar.extend_class_path()
    sys.argv = arguments
    sys.path.insert(0, str(Path(arguments[0]).resolve().parent))
    runpy.run_path(arguments[0], run_name="__main__")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
