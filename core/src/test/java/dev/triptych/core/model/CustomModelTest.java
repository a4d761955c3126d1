package dev.triptych.core.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;

class CustomModelTest {
  @Test
  void onlyTheWeightsOfFeaturesArePenalizedByDefault() {
    InvocationHandler requiredMethods =
        (proxy, method, arguments) ->
            switch (method.getName()) {
              case "numFeatures" -> 3;
              case "parametersPerFeature" -> 2;
              case "numParameters" -> 7;
              default -> InvocationHandler.invokeDefault(proxy, method, arguments);
            };
    Model model =
        (Model)
            Proxy.newProxyInstance(
                Model.class.getClassLoader(), new Class<?>[] {Model.class}, requiredMethods);

    assertThat(model.numPenalized()).isEqualTo(6);
  }
}
