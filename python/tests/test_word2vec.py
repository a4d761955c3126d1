import pytest
from pyspark.ml import Pipeline, PipelineModel, feature

from triptych.ml.feature import Tokenizer, Word2Vec


@pytest.fixture(scope="module")
def texts(spark):
    """Each text has 8 out of 100 words, which all have the same last digit."""
    words = "transform(sequence(1, 8), k -> concat(pmod(hash(id, k), 10), id % 10))"
    return spark.range(0, 2000, 1, 2).selectExpr(f"array_join({words}, ' ') AS text")


@pytest.mark.parametrize("mode", ["sync", "async", "gossip"])
def test_a_pipeline_gets_pysparks_own_model(texts, mode):
    word2vec = Word2Vec(inputCol="words", outputCol="vector", vectorSize=12, maxIter=3, mode=mode, seed=1)

    fitted = Pipeline(stages=[Tokenizer(inputCol="text", outputCol="words"), word2vec]).fit(texts)

    model = fitted.stages[-1]
    assert type(model) is feature.Word2VecModel
    assert {row.word[-1] for row in model.findSynonyms("13", 9).collect()} == {"3"}
    assert len(fitted.transform(texts).first().vector) == 12


def test_the_estimator_and_its_model_are_saved(texts, tmp_path):
    word2vec = Word2Vec(inputCol="words", vectorSize=4, mode="gossip", seed=1)
    pipeline = Pipeline(stages=[Tokenizer(inputCol="text", outputCol="words"), word2vec])
    word2vec.save(str(tmp_path / "estimator"))
    pipeline.fit(texts).save(str(tmp_path / "model"))

    loaded = Word2Vec.load(str(tmp_path / "estimator"))

    assert (loaded.getMode(), loaded.getVectorSize(), loaded.isSet("maxIter")) == ("gossip", 4, False)
    assert PipelineModel.load(str(tmp_path / "model")).stages[-1].getVectors().count() == 100
