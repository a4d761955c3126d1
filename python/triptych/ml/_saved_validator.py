"""Saving and loading of the validators."""

from __future__ import annotations

from typing import Any

from pyspark.ml.tuning import _ValidatorSharedReadWrite
from pyspark.ml.util import DefaultParamsReader, MLReader
from pyspark.ml.wrapper import JavaParams
from pyspark.sql.utils import is_remote

from triptych import _jar


def _converted(validator: Any, kind: Any) -> Any:
    return validator._copyValues(kind()._resetUid(validator.uid))


class _Reader(MLReader[Any]):
    def __init__(self, kind: Any) -> None:
        super().__init__()
        self._kind = kind

    def load(self, path: str) -> Any:
        _jar.attach()
        original, spark = self._kind._ORIGINAL, self.sparkSession
        name = f"dev.triptych.ml.tuning.{original.__name__}"
        if is_remote() or DefaultParamsReader.loadMetadata(path, spark)["class"] != name:
            return _converted(original.read().session(spark).load(path), self._kind)
        # In Spark 4.0, MLlib's reader refuses the name of a subclass.
        saved = getattr(spark._jvm, name).read().session(spark._jsparkSession).load(path)
        return _converted(original._from_java(saved), self._kind)


class SavedValidator:
    """Makes a subclass of PySpark's validator load as that subclass."""

    _ORIGINAL: Any
    uid: str

    @classmethod
    def read(cls) -> Any:
        """Returns a reader for validators that this class or PySpark's has saved."""
        return _Reader(cls)

    def write(self) -> Any:
        """Returns a writer for this validator."""
        validator: Any = self
        if is_remote() or not _ValidatorSharedReadWrite.is_java_convertible(validator):
            return _converted(self, self._ORIGINAL).write()  # Its Python writer's files must name its own class.
        return self._ORIGINAL.write(self)

    def _to_java(self) -> Any:
        _jar.attach()
        own = JavaParams._new_java_obj(f"dev.triptych.ml.tuning.{self._ORIGINAL.__name__}", self.uid)
        return self._ORIGINAL._to_java(self).copyValues(own, JavaParams._empty_java_param_map())
