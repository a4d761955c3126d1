"""The estimators that Triptych replaces."""

from __future__ import annotations

from typing import Any

from triptych.ml import classification, feature, recommendation, regression
from triptych.ml._mode import ModeParams

# From PySpark's class to Triptych's.
REPLACEMENTS: dict[Any, Any] = {
    value.__bases__[-1]: value
    for module in (classification, feature, recommendation, regression)
    for value in vars(module).values()
    if isinstance(value, type) and ModeParams in value.__bases__
}
