"""The public data of the whole jobs, as tables with a label or a rating."""

from __future__ import annotations

import gzip
from pathlib import Path

import numpy as np
import pandas as pd
import problems

FLIGHT_CATEGORIES = ["carrier", "origin", "dest", "hour", "day"]


def installed(path: str, package: str) -> Path:
    if not Path(path).exists():
        raise SystemExit(f"{path}: expected the files of the Debian package {package}; install it")
    return Path(path)


def flights() -> pd.DataFrame:
    """Departures from New York in 2013 (nycflights13), labelled by a delay of over 15 minutes."""
    import rdatasets

    table = rdatasets.data("nycflights13", "flights")
    table = table[table.arr_delay.notna()]
    table = table.assign(day=table.month * 100 + table.day, label=table.arr_delay.gt(15).astype(int))
    return table[[*FLIGHT_CATEGORIES, "distance", "label"]]


def glosses() -> pd.DataFrame:
    """The definitions of Princeton's WordNet 3.0, labelled by their lexicographer file."""
    folder = installed("/usr/share/wordnet", "wordnet-base")
    rows = []
    for part in ("noun", "verb", "adj", "adv"):
        for line in (folder / f"data.{part}").read_text().splitlines():
            if not line.startswith(" "):  # The license is indented.
                fields, _, gloss = line.partition("|")
                rows.append({"label": int(fields.split()[1]), "text": gloss.replace('"', "").strip()})
    return pd.DataFrame(rows)


def movies() -> pd.DataFrame:
    """GroupLens's MovieLens latest-small."""
    return problems.movielens_table()


def fashion() -> pd.DataFrame:
    """The first 20,000 images of Zalando's Fashion-MNIST."""
    folder = installed("/usr/share/datasets/fashion-mnist", "dataset-fashion-mnist")
    count, num_pixels = 20_000, 28 * 28
    images = gzip.decompress((folder / "train-images-idx3-ubyte.gz").read_bytes())
    labels = gzip.decompress((folder / "train-labels-idx1-ubyte.gz").read_bytes())
    pixels = np.frombuffer(images, np.uint8, count * num_pixels, offset=16).reshape(count, num_pixels)
    return pd.DataFrame(pixels).add_prefix("p").assign(label=np.frombuffer(labels, np.uint8, count, offset=8))
