"""The estimators that Triptych replaces."""

from __future__ import annotations

from typing import Any

from triptych.ml._java_names import has_java_name
from triptych.ml._mode import ModeParams

# From PySpark's class to Triptych's.
REPLACEMENTS: dict[Any, Any] = {
    ours.__bases__[-1]: ours for ours in ModeParams.__subclasses__() if has_java_name(ours)
}
