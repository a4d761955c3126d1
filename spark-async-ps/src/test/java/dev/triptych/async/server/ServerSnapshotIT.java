package dev.triptych.async.server;

import static dev.triptych.async.server.ParameterServerPropertyTest.ask;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Message.ShardRequest;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.Samples;
import dev.triptych.core.InvalidInputException;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A shard's only copy survives its server's restart. */
@Timeout(60)
class ServerSnapshotIT {
  private static final ShardRequest OPEN = Samples.requests().get(0);
  private static final Duration LONG = Duration.ofSeconds(20);

  @TempDir Path folder;

  @Test
  void aShardWhoseFollowerHasNoCopyYetIsSaved() throws Exception {
    try (ParameterServer stopping = ParameterServer.start(onPort(0));
        ParameterServer server = ParameterServer.start(onPort(0))) {
      assertThat(stopping.leave(LONG)).isZero();
      ask(server, Message.encode(OPEN));
      Request follow = new Request.Follow(2, stopping.address().toString());
      assertThat(ask(server, Message.encode(follow.to(OPEN.to()))))
          .isInstanceOf(Answer.ReplicaState.class);
      assertThat(server.stop(folder, LONG)).isTrue();
    }
    assertRestoresOneShard();
  }

  @Test
  void aServerThatCannotListenLeavesTheSnapshotForTheNext() throws Exception {
    try (ParameterServer server = ParameterServer.start(onPort(0))) {
      ask(server, Message.encode(OPEN));
      assertThat(server.stop(folder, LONG)).isTrue();
      ServerSettings taken = onPort(server.address().port());
      assertThatThrownBy(() -> ParameterServer.start(taken, folder))
          .isInstanceOf(InvalidInputException.class)
          .hasMessageContaining("cannot listen");
    }
    assertRestoresOneShard();
  }

  private void assertRestoresOneShard() {
    try (ParameterServer next = ParameterServer.start(onPort(0), folder)) {
      assertThat(next.numShards()).isOne();
      assertThat(folder).isEmptyDirectory();
    }
  }

  private static ServerSettings onPort(int port) {
    return new ServerSettings(new SparkConf(false), "127.0.0.1", port, 1L << 30, 2);
  }
}
