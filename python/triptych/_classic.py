"""Access to the driver's JVM, which a Spark Connect client does not have."""

from __future__ import annotations

from typing import Any

from pyspark.sql import SparkSession
from pyspark.sql.utils import is_remote

from triptych import _jar


def require_classic(function: str, alternative: str) -> None:
    """Raises an error over Spark Connect that names the function and what to do instead."""
    if is_remote():
        raise RuntimeError(f"{function} needs classic PySpark; with Spark Connect, {alternative}")


def classic_session(function: str, alternative: str) -> Any:
    """Returns the active session, with Triptych's jar. The arguments are those of ``require_classic``."""
    require_classic(function, alternative)
    _jar.attach()
    return SparkSession.active()
