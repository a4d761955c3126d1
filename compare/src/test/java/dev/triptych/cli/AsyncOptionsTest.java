package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.worker.Traffic;
import dev.triptych.experiment.AsyncOptions;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class AsyncOptionsTest {

  @Test
  void nothingIsLostUnlessAskedFor() {
    assertThat(parse().traffic()).isEqualTo(Traffic.plain());
  }

  @Test
  void everyOptionReachesTheSettings() {
    assertThat(parse("--wire", "int8", "--kkt-filter", "--push-every", "3").traffic())
        .isEqualTo(new Traffic(ValueFormat.INT8, true, 3));
  }

  @Test
  void whatCannotBeIsRefusedByTheNameOfTheOption() {
    for (String[] bad :
        new String[][] {
          {"--wire", "float16"},
          {"--push-every", "0"}
        }) {
      assertThatThrownBy(() -> parse(bad).traffic())
          .as("%s %s", bad[0], bad[1])
          .hasMessageContaining(bad[0])
          .hasMessageContaining(bad[1]);
    }
  }

  private static AsyncOptions parse(String... args) {
    AsyncOptions options = new AsyncOptions();
    Triptych.registerTypes(new CommandLine(new Command(options))).parseArgs(args);
    return options;
  }

  @CommandLine.Command
  private static final class Command {
    @CommandLine.Mixin private final AsyncOptions options;

    Command(AsyncOptions options) {
      this.options = options;
    }
  }
}
