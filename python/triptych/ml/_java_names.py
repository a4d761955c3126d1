"""Estimators have their Java package as ``__module__``, because PySpark derives Java class names from it."""

from __future__ import annotations

import copyreg
import pkgutil
from abc import ABCMeta
from typing import Any


class JavaNamed(ABCMeta):
    """The metaclass of the estimators. It pickles them by their Python name, which any process can import."""


def has_java_name(cls: type) -> bool:
    """Returns whether a class is one of Triptych's estimators, and not a user's subclass."""
    return cls.__module__.startswith("dev.triptych.ml.")


def java_class(cls: type) -> str:
    """Returns the name of the Java class behind an estimator or a user's subclass of one."""
    own = next(filter(has_java_name, cls.__mro__), cls)
    return f"{own.__module__}.{own.__name__}"


def _reduce(cls: JavaNamed) -> Any:
    if not has_java_name(cls):
        return cls.__qualname__
    return pkgutil.resolve_name, (f"{cls.__module__.removeprefix('dev.')}:{cls.__name__}",)


copyreg.pickle(JavaNamed, _reduce)
