package dev.triptych.core.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.loss.Losses;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;

/** Release 35fa6eb3 spelled {@link Model#numPenalized} with an s. */
@SuppressWarnings("deprecation")
class DeprecatedSpellingTest {
  @Test
  void modelMayImplementOnlyTheOldName() {
    InvocationHandler oldModel =
        (proxy, method, arguments) ->
            method.getName().equals("numPenalised")
                ? 7
                : InvocationHandler.invokeDefault(proxy, method, arguments);
    Model model =
        (Model)
            Proxy.newProxyInstance(
                Model.class.getClassLoader(), new Class<?>[] {Model.class}, oldModel);

    assertThat(model.numPenalized()).isEqualTo(7);
  }

  @Test
  void callerMayUseTheOldName() {
    Model model = new LinearModel(Losses.byName("logistic").orElseThrow(), 3, true);

    assertThat(model.numPenalised()).isEqualTo(3);
  }
}
