"""Public corpora for Word2Vec, and the scores of their vectors."""

from __future__ import annotations

import gzip
import itertools
import random
import re
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

import job_data
import numpy as np
import problems

Sentences = list[list[str]]
Score = Callable[[Any], dict[str, float]]  # Takes gensim's KeyedVectors.


def dictionary(seed: int) -> tuple[Sentences, Score]:
    """The entries of the GCIDE dictionary; Google's analogies, SimLex-999, WordSim-353 and their mean."""
    from gensim.test.utils import datapath

    path: Path = job_data.installed("/usr/share/dictd/gcide.dict.dz", "dict-gcide")
    text = gzip.decompress(path.read_bytes()).decode("latin-1").lower()
    sentences = []
    for entry in re.split(r"\n\n(?=\S)", text):
        # Backslashes enclose pronunciations, and brackets etymologies and sources.
        words = re.findall("[a-z]+", re.sub(r"\\[^\\\n]*\\|\[[^][]*]", " ", entry))
        sentences += [words[start : start + 1000] for start in range(0, len(words), 1000)]
    random.Random(seed).shuffle(sentences)
    frequent = [word for word, _ in Counter(itertools.chain(*sentences)).most_common(30_000)]

    def score(vectors: Any) -> dict[str, float]:
        scores = {"analogies": _analogies(frequent, vectors, Path(datapath("questions-words.txt")))}
        for name, file in (("SimLex", "simlex999.txt"), ("WordSim", "wordsim353.tsv")):
            scores[name] = float(vectors.evaluate_word_pairs(datapath(file))[1][0])
        return scores | {"mean": sum(scores.values()) / len(scores)}

    return sentences, score


def _analogies(words: list[str], vectors: Any, file: Path) -> float:
    number = {word: at for at, word in enumerate(words)}
    lines = [line.split() for line in file.read_text().lower().splitlines()]
    questions = np.array([[number[word] for word in line] for line in lines if set(line) <= number.keys()])
    unit = np.array([vectors.get_vector(word, norm=True) for word in words])
    answers = []
    for a, b, c, _ in (some.T for some in np.array_split(questions, 16)):
        cosines = (unit[b] - unit[a] + unit[c]) @ unit.T
        np.put_along_axis(cosines, np.stack([a, b, c], axis=1), -np.inf, axis=1)
        answers.append(cosines.argmax(axis=1))
    return float(np.mean(np.concatenate(answers) == questions[:, 3]))


def movies(seed: int) -> tuple[Sentences, Score]:
    """The movies of MovieLens users in order; how often a held-out user's next one is among 10 neighbors."""
    histories = [[str(item) for item in items] for items in problems.movielens_histories()]
    random.Random(seed).shuffle(histories)
    num_test = len(histories) // 5

    def score(vectors: Any) -> dict[str, float]:
        pairs = [pair for items in histories[:num_test] for pair in itertools.pairwise(items)]
        known = [(first, second) for first, second in pairs if first in vectors and second in vectors]
        neighbors = {item: dict(vectors.most_similar(item, topn=10)) for item in dict(known)}
        return {"recall@10": sum(second in neighbors[first] for first, second in known) / len(known)}

    return histories[num_test:], score


CORPORA = {corpus.__name__: corpus for corpus in (dictionary, movies)}
