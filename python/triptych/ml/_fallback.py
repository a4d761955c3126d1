"""Makes PySpark's modules and names available under ``triptych.ml`` wherever Triptych has none.

To add classes to a module such as ``clustering``, replace its stub by a module that ends like ``regression``.
"""

from __future__ import annotations

import importlib
import importlib.util
import sys
from collections.abc import Iterable, Sequence
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec, PathFinder
from types import ModuleType
from typing import Any

# Replacing the text "pyspark.ml" in a script also changes its imports of pyspark.mllib.
_PREFIXES = ("triptych.ml.", "triptych.mllib.")


def _pyspark_name(name: str) -> str:
    return "pyspark" + name.removeprefix("triptych")


def inherit_names(module_name: str, extra: Iterable[str] = ()) -> None:
    """Gives one of Triptych's modules the missing names of its PySpark counterpart.

    extra : names that a star import provides in addition to PySpark's
    """
    namespace = vars(sys.modules[module_name])
    original = importlib.import_module(_pyspark_name(module_name))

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


class _AliasImporter(MetaPathFinder, Loader):
    """Imports PySpark's module in place of one that Triptych does not have."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if not f"{name}.".startswith(_PREFIXES):
            return None
        parent = name.rpartition(".")[0]
        if sys.modules[parent].__name__ == parent:  # Otherwise the path is PySpark's.
            own = PathFinder.find_spec(name, path)
            if own is not None and own.has_location:  # A directory of type stubs has none.
                return None
        original = importlib.util.find_spec(_pyspark_name(name))
        if original is None:
            return None
        return ModuleSpec(name, self, is_package=original.submodule_search_locations is not None)

    def exec_module(self, module: ModuleType) -> None:
        # Returning PySpark's module from create_module instead would overwrite its __spec__.
        sys.modules[module.__name__] = importlib.import_module(_pyspark_name(module.__name__))


def alias_modules() -> None:
    """Installs the importer before Python's, which would execute the modules of nested packages a second time."""
    if not any(isinstance(finder, _AliasImporter) for finder in sys.meta_path):
        sys.meta_path.insert(0, _AliasImporter())
