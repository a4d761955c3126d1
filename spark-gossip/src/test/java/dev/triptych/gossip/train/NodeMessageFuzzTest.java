package dev.triptych.gossip.train;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.codec.RecordCodec;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.EpochReply;
import dev.triptych.gossip.rounds.EpochRequest;
import dev.triptych.gossip.rounds.EpochRequest.Complaint;
import dev.triptych.gossip.train.NodeMessage.Announced;
import dev.triptych.gossip.train.NodeMessage.Envelope;
import dev.triptych.gossip.train.NodeMessage.OfRound;
import dev.triptych.testing.FuzzTarget;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;

/** A message between gossip nodes, or between a task and the driver. */
class NodeMessageFuzzTest extends FuzzTarget {
  private static final RecordCodec<EpochRequest> REQUESTS = RecordCodec.of(EpochRequest.class);
  private static final RecordCodec<EpochReply> REPLIES = RecordCodec.of(EpochReply.class);

  @Override
  protected List<byte[]> seeds() {
    Epoch epoch = new Epoch(2, 5, List.of(0, 1), List.of(new Epoch.Handover(0, 1)));
    return Stream.concat(
            NodeMessageTest.SAMPLES.stream()
                .map(message -> NodeMessage.CODEC.encode(new Envelope("run", 0, 1, message))),
            Stream.of(
                REQUESTS.encode(new EpochRequest.Arrived(1, 0, new int[] {3}, new long[] {4})),
                REQUESTS.encode(new EpochRequest.Complains(1, 2, new Complaint(0, 7, List.of(1)))),
                REPLIES.encode(
                    new EpochReply(EpochReply.Answer.GO, epoch, List.of("a:1", "b:2"), ""))))
        .map(ByteBuffer::array)
        .toList();
  }

  @Override
  protected boolean accepts(byte[] input) {
    List<Object> parsed =
        Stream.of(NodeMessage.CODEC, REQUESTS, REPLIES)
            .<Object>flatMap(codec -> roundTrip(codec, input))
            .toList();
    for (Object message : parsed) {
      if (message instanceof Envelope envelope) {
        assertUsable(envelope.message());
      }
    }
    return !parsed.isEmpty();
  }

  private static <T> Stream<T> roundTrip(RecordCodec<T> codec, byte[] input) {
    T message;
    try {
      message = codec.decode(ByteBuffer.wrap(input));
    } catch (IllegalArgumentException e) {
      return Stream.empty();
    }
    ByteBuffer bytes = codec.encode(message);
    assertThat(codec.encode(codec.decode(bytes))).isEqualTo(bytes);
    return Stream.of(message);
  }

  private static void assertUsable(NodeMessage message) {
    if (message instanceof OfRound round && round.content().length() < 1 << 16) {
      assertThat(round.content().values()).hasSize(round.content().length());
    } else if (message instanceof Announced upload) {
      // The receiver bounds its allocation by the product of the two.
      assertThat(upload.valueBytes()).isIn(Float.BYTES, Double.BYTES);
      assertThat(upload.length()).isNotNegative();
    }
  }
}
