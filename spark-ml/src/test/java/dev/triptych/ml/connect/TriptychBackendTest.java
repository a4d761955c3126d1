package dev.triptych.ml.connect;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.clustering.KMeans;
import org.apache.spark.ml.recommendation.ALS;
import org.junit.jupiter.api.Test;

class TriptychBackendTest {
  @Test
  void onlyMllibsNamesakesHaveASubstituteThatAServerCanCreate() throws Exception {
    TriptychBackend backend = new TriptychBackend();
    String name = backend.transform(ALS.class.getName()).orElseThrow();
    assertThat(Class.forName(name).getConstructor(String.class).newInstance("als"))
        .isInstanceOf(Substitutes.ForALS.class);
    assertThat(backend.transform(KMeans.class.getName())).isEmpty();
    assertThat(backend.transform(Estimator.class.getName())).isEmpty();
  }
}
