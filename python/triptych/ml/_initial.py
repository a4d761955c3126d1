"""Fits that start from a trained model."""
from __future__ import annotations

from typing import TYPE_CHECKING, Any

from triptych._classic import require_classic

if TYPE_CHECKING:
    from typing_extensions import Self


class InitialModel:
    """Adds ``setInitialModel``. The Java estimator holds the model, and passes it on to its copies."""

    _MODEL: type[Any]
    _java_obj: Any

    def setInitialModel(self, model: Any) -> Self:
        """Starts fits from the weights of a model of the same shape, or anew for ``None``. It is not saved."""
        require_classic("setInitialModel", "fit without one")
        if model is not None and not isinstance(model, self._MODEL):
            raise TypeError(f"setInitialModel: expected a {self._MODEL.__name__}, got {type(model).__name__}")
        self._java_obj.setInitialModel(None if model is None else model._java_obj)
        return self
