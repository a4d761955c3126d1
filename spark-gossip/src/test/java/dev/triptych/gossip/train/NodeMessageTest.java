package dev.triptych.gossip.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.gossip.algorithm.LossyMessages;
import dev.triptych.gossip.pairing.PairMessage;
import dev.triptych.gossip.train.NodeMessage.Announced;
import dev.triptych.gossip.train.NodeMessage.AreYouNear;
import dev.triptych.gossip.train.NodeMessage.Envelope;
import dev.triptych.gossip.train.NodeMessage.OfPair;
import dev.triptych.gossip.train.NodeMessage.OfRound;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeMessageTest {
  private static final double[] VALUES = {1.5, -0.0, Double.MIN_VALUE, Double.NaN};
  static final List<NodeMessage> SAMPLES =
      List.of(
          new OfRound(Long.MAX_VALUE, Vectors.message(VALUES)),
          new OfRound(0, LossyMessages.rounded(VALUES)),
          new OfRound(1, LossyMessages.compressed("top-k:0.5", 0, 1, 0, 2)),
          new OfRound(2, LossyMessages.compressed("sign", 1, -2)),
          new OfRound(3, LossyMessages.compressed("int8", 1, -2)),
          new Announced(7, Double.BYTES, 1 << 20),
          new AreYouNear(8),
          new OfPair(new PairMessage.Request(Long.MAX_VALUE, VALUES)),
          new OfPair(new PairMessage.Answer(7, VALUES)),
          new OfPair(new PairMessage.Settled(1L << 40)),
          new OfPair(new PairMessage.Weights(VALUES)));

  @Test
  void everyMessageComesBackAsItWasSentAndNoPartOfItIsTakenForAnother() {
    assertThat(SAMPLES.stream().map(Object::getClass).distinct())
        .hasSameSizeAs(NodeMessage.class.getPermittedSubclasses());
    assertThat(SAMPLES.stream().filter(OfPair.class::isInstance))
        .hasSameSizeAs(PairMessage.class.getPermittedSubclasses());
    for (NodeMessage message : SAMPLES) {
      ByteBuffer sent = NodeMessage.CODEC.encode(new Envelope("lauf ü", 3, 250, message));
      Envelope read = NodeMessage.CODEC.decode(sent.duplicate());

      assertThat(read.runId()).isEqualTo("lauf ü");
      assertThat(read.sender()).isEqualTo(3);
      assertThat(read.receiver()).isEqualTo(250);
      assertThat(read.message()).hasSameClassAs(message);
      assertThat(NodeMessage.CODEC.encode(read)).as("%s", message).isEqualTo(sent);
      for (int length = 0; length < sent.limit(); length++) {
        ByteBuffer cut = sent.duplicate().limit(length);
        assertThatThrownBy(() -> NodeMessage.CODEC.decode(cut))
            .isInstanceOf(IllegalArgumentException.class);
      }
    }
  }
}
