package dev.triptych.spark.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.spark.transport.RequestHandler.Reply;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(120)
class EncryptionIT {
  private static final Duration LONG = Duration.ofSeconds(30);
  // In doubles: around GCM's segment of 32 KiB, and larger than the sockets' buffers.
  private static final int[] LENGTHS = {0, 1, 4090, 4091, 4096, 8193, 100_001, 1 << 20, 3};

  @ParameterizedTest
  @EnumSource(names = {"AES_CTR", "AES_GCM"})
  @Tag("slow")
  void pipelinedCallsAndUploadsOfAnySizeArriveUnchanged(Protection protection, @TempDir Path folder)
      throws Exception {
    SparkConf conf = protection.conf(folder);
    Echo echo = new Echo();
    try (Endpoint server = Endpoint.open("server", 1, echo, conf, "127.0.0.1", 0);
        Endpoint client = Endpoint.open("client", 1, echo, conf, "127.0.0.1", 0)) {
      List<CompletableFuture<Boolean>> unchanged = new ArrayList<>();
      for (int length : LENGTHS) {
        ByteBuffer request = ByteBuffer.allocate(length * Double.BYTES);
        request.asDoubleBuffer().put(values(length));
        unchanged.add(
            client.call(server.address(), "a request", request, LONG).thenApply(request::equals));
        ByteBuffer header = ByteBuffer.allocate(Integer.BYTES).putInt(0, length);
        ValuesSource body = new ValuesSource(new Values.Doubles(values(length)), 0, length);
        unchanged.add(
            client.upload(server.address(), "values", header, body, LONG).thenApply(done -> true));
      }

      assertThat(unchanged).allMatch(CompletableFuture::join);
    }
  }

  private static double[] values(int length) {
    return new Random(length).doubles(length).toArray();
  }

  /** Returns each request, and refuses an upload that differs from {@link #values}. */
  private static final class Echo implements RequestHandler {
    @Override
    public void handle(ByteBuffer request, Reply reply) {
      reply.success(ByteBuffer.allocate(request.remaining()).put(request).flip());
    }

    @Override
    public ValuesSink upload(ByteBuffer header) {
      double[] received = new double[header.getInt()];
      return new ValuesSink(new Values.Doubles(received), 0, received.length) {
        @Override
        public void complete() {
          super.complete();
          if (!Arrays.equals(received, values(received.length))) {
            throw new IllegalArgumentException("the upload was changed");
          }
        }
      };
    }
  }
}
