"""Imports PySpark's module wherever ``triptych.ml`` or ``triptych.mllib`` has none of that name."""

from __future__ import annotations

import importlib
import importlib.util
import os
import sys
from collections.abc import Sequence
from importlib.abc import Loader, MetaPathFinder
from importlib.machinery import ModuleSpec, PathFinder
from types import ModuleType

# Replacing the text "pyspark.ml" in a script also changes its imports of pyspark.mllib.
_PREFIXES = ("triptych.ml.", "triptych.mllib.")


def pyspark_name(name: str) -> str:
    """Returns the name of a module's counterpart in PySpark."""
    return "pyspark" + name.removeprefix("triptych")


def _find_original(name: str) -> ModuleSpec | None:
    """Imports no parent: a finder holds the global import lock, which a thread inside that parent may need."""
    root = importlib.util.find_spec("pyspark")
    folders = (root and root.submodule_search_locations) or []
    return PathFinder.find_spec(pyspark_name(name), [os.path.join(each, *name.split(".")[1:-1]) for each in folders])


class _AliasImporter(MetaPathFinder, Loader):
    """Provides PySpark's module itself, because another thread would keep any placeholder that it saw."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if not f"{name}.".startswith(_PREFIXES):
            return None
        parent = name.rpartition(".")[0]
        if sys.modules[parent].__name__ == parent:  # Otherwise the path is PySpark's.
            own = PathFinder.find_spec(name, path)
            if own is not None and own.has_location:  # A directory of type stubs has none.
                return None
        original = _find_original(name)
        if original is None:
            return None
        return ModuleSpec(name, self, is_package=original.submodule_search_locations is not None)

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        original = importlib.import_module(pyspark_name(spec.name))
        spec.loader_state = original.__spec__
        return original

    def exec_module(self, module: ModuleType) -> None:
        # Python has replaced the module's spec by that of the alias.
        module.__spec__ = module.__spec__ and module.__spec__.loader_state


# Before Python's importer, which would execute the modules of nested packages a second time.
sys.meta_path.insert(0, _AliasImporter())
