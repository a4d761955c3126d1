"""Runs the ML examples of the installed PySpark with ``pyspark.ml`` replaced by ``triptych.ml``.

The examples share one JVM, but each starts and stops its own plain session. By default, those that use Triptych's
classes are selected. The others run only their imports.
"""

from __future__ import annotations

import argparse
import ast
import os
import sys
import tempfile
import traceback
from pathlib import Path
from typing import Any

import pyspark

HOME = Path(pyspark.__file__).parent


def uses_triptych(program: ast.Module) -> bool:
    """Executes the imports of a program, and returns whether they provide any of Triptych's own objects."""
    names: dict[str, Any] = {}
    for node in ast.walk(program):
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            exec(ast.unparse(node), names)  # noqa: S102
    return any("triptych" in getattr(value, "__module__", getattr(value, "__name__", "")) for value in names.values())


def run(example: Path, selected: set[Path]) -> str:
    """Returns "passed", "imported" or "failed"."""
    program = ast.parse(example.read_text("utf-8").replace("pyspark.ml", "triptych.ml"))
    sys.argv = [str(example)]
    try:
        is_default = uses_triptych(program)
        if not (example in selected if selected else is_default):
            return "imported"
        exec(compile(program, example, "exec"), {"__name__": "__main__"})  # noqa: S102
    except (Exception, SystemExit):  # noqa: BLE001
        traceback.print_exc()
        return "failed"
    return "passed"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("patterns", nargs="*", help="run the examples with these names, such as '*regression*' or '*'")
    patterns = parser.parse_args().patterns
    directory = HOME / "examples/src/main/python/ml"
    selected: set[Path] = set()
    for pattern in patterns:
        found = set(directory.glob(f"{pattern.removesuffix('.py')}.py"))
        if not found:
            parser.error(f"{pattern}: no such example in {directory}")
        selected |= found
    os.environ.setdefault("PYSPARK_PYTHON", sys.executable)
    os.environ.setdefault("PYSPARK_SUBMIT_ARGS", "--master local[2] --conf spark.ui.enabled=false pyspark-shell")
    outcomes: dict[str, list[str]] = {"passed": [], "imported": [], "failed": []}
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        Path("data").symlink_to(HOME / "data")
        for example in sorted(directory.glob("*.py")):
            print(f"example: {example.stem}", flush=True)
            outcomes[run(example, selected)].append(example.stem)
    print(", ".join(f"{len(names)} {outcome}" for outcome, names in outcomes.items()), *outcomes["failed"], sep="\n")
    return 0 if outcomes["passed"] and not outcomes["failed"] else 1


if __name__ == "__main__":
    sys.exit(main())
