"""Runs notebooks/triptych.ipynb; as a program, it also saves what the notebook has printed and drawn."""
import tempfile
from pathlib import Path

import pytest

from conftest import classic_only

nbformat = pytest.importorskip("nbformat")
nbclient = pytest.importorskip("nbclient")

NOTEBOOK = Path(__file__).parents[2] / "notebooks" / "triptych.ipynb"


def run():
    notebook = nbformat.read(NOTEBOOK, as_version=4)
    with tempfile.TemporaryDirectory() as folder:
        nbclient.NotebookClient(notebook, resources={"metadata": {"path": folder}}).execute()
    return notebook


@classic_only
def test_the_notebook_names_its_runs_and_shows_a_report_and_a_chart(monkeypatch):
    monkeypatch.delenv("PYTEST_CURRENT_TEST")  # with it the kernel does not show what Spark prints

    outputs = [output for cell in run().cells for output in cell.get("outputs", [])]

    data = {kind: content for output in outputs for kind, content in output.get("data", {}).items()}
    assert data["text/html"].startswith("<iframe")
    assert "image/png" in data
    assert ", whole fit " in "".join(output.text for output in outputs if output.get("name") == "stderr")


def save(notebook):
    for cell in notebook.cells:
        cell.get("metadata", {}).clear()  # times
        if cell.cell_type == "code":
            cell.outputs = [out for out in cell.outputs if out.get("name") != "stderr"]
            for out in cell.outputs:
                out.get("data", {}).pop("text/html", None)  # the report: a megabyte
    nbformat.write(notebook, NOTEBOOK)


if __name__ == "__main__":
    save(run())
