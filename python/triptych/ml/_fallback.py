"""Makes PySpark's names available in Triptych's modules wherever those have none.

To add classes to a module such as ``clustering``, replace its stub by a module that ends like ``regression``.
"""

from __future__ import annotations

import importlib
import sys
from collections.abc import Iterable
from types import ModuleType
from typing import Any

from triptych._aliases import pyspark_name


def inherit_names(module_name: str, extra: Iterable[str] = ()) -> None:
    """Gives one of Triptych's modules the missing names of its PySpark counterpart.

    extra : names that a star import provides in addition to PySpark's
    """
    namespace = vars(sys.modules[module_name])
    original = importlib.import_module(pyspark_name(module_name))

    def public_names() -> list[str]:
        return [name for name in dir(original) if not name.startswith("_")]

    def get(name: str) -> Any:
        if name.startswith("__") or not hasattr(original, name):
            raise AttributeError(f"module {module_name!r} has no attribute {name!r}")
        value = getattr(original, name)
        if isinstance(value, ModuleType) and value.__name__ == f"{original.__name__}.{name}":
            return importlib.import_module(f"{module_name}.{name}")  # Triptych may have its own.
        return value

    namespace.update(
        __all__=[*getattr(original, "__all__", public_names()), *extra],
        __dir__=lambda: sorted({*namespace, *public_names()}),
        __getattr__=get,
    )
