package dev.triptych.spark.transport;

import dev.triptych.core.codec.RecordCodec;
import dev.triptych.spark.transport.RequestHandler.Reply;
import java.lang.reflect.ParameterizedType;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The driver's place where the tasks of one run ask their {@link Question}s, through {@link
 * DeskAddress#ask}. Thread-safe.
 */
public final class Desk implements AutoCloseable {
  private static final RecordCodec<Envelope> ENVELOPES = RecordCodec.of(Envelope.class);
  private static final ClassValue<RecordCodec<?>> CODECS =
      new ClassValue<>() {
        @Override
        protected RecordCodec<?> computeValue(Class<?> type) {
          return RecordCodec.of(type);
        }
      };

  private final String runId;
  private final Map<String, Function<byte[], CompletableFuture<ByteBuffer>>> answers =
      new ConcurrentHashMap<>();
  private final Endpoint endpoint;

  private Desk(String runId, Function<RequestHandler, Endpoint> openEndpoint) {
    this.runId = runId;
    this.endpoint = openEndpoint.apply(this::handle);
  }

  /**
   * Opens the desk of a run in the driver.
   *
   * @param runId unique in the application
   * @throws IllegalStateException if Spark does not run in this process
   */
  public static Desk open(String runId) {
    return open(runId, handler -> Endpoint.open("the driver endpoint of run " + runId, 1, handler));
  }

  /** Opens a desk on an endpoint of the caller's making. */
  public static Desk open(String runId, Function<RequestHandler, Endpoint> openEndpoint) {
    return new Desk(runId, openEndpoint);
  }

  /**
   * Says how one kind of question is answered.
   *
   * @param answer called on an event loop, by several at the same time; must not block. When the
   *     future fails, or this throws, the task that asked fails with the same message
   */
  public <A extends Record, Q extends Question<A>> void answer(
      Class<Q> question, Function<Q, CompletableFuture<A>> answer) {
    RecordCodec<Q> questions = codec(question);
    RecordCodec<A> coded = codec(answerType(question));
    answers.put(
        question.getName(),
        body -> answer.apply(questions.decode(ByteBuffer.wrap(body))).thenApply(coded::encode));
  }

  /** Says what happens to one kind of message, on an event loop like an {@link #answer}. */
  public <Q extends Question<Question.Noted>> void listen(Class<Q> message, Consumer<Q> listener) {
    answer(
        message,
        received -> {
          listener.accept(received);
          return CompletableFuture.completedFuture(new Question.Noted());
        });
  }

  /** Where tasks ask. */
  public DeskAddress address() {
    return new DeskAddress(runId, endpoint.address());
  }

  /** Fails all questions that have no answer yet. */
  @Override
  public void close() {
    endpoint.close();
  }

  private void handle(ByteBuffer request, Reply reply) {
    Envelope asked = ENVELOPES.decode(request);
    if (!asked.runId().equals(runId)) {
      throw new IllegalArgumentException(
          "this endpoint serves run " + runId + ", the message is for run " + asked.runId());
    }
    Function<byte[], CompletableFuture<ByteBuffer>> answer = answers.get(asked.question());
    if (answer == null) {
      throw new IllegalArgumentException(
          "run " + runId + " has no handler for " + asked.question());
    }
    CompletableFuture<ByteBuffer> unused =
        answer
            .apply(asked.body())
            .whenComplete(
                (bytes, failure) -> {
                  if (failure == null) {
                    reply.success(bytes);
                  } else {
                    reply.failure(messageOf(failure));
                  }
                });
  }

  private static String messageOf(Throwable failure) {
    Throwable cause = failure.getCause();
    Throwable told = failure instanceof CompletionException && cause != null ? cause : failure;
    return Listener.messageOf(told);
  }

  static ByteBuffer encode(String runId, Question<?> question) {
    ByteBuffer body = Desk.<Question<?>>codec(question.getClass()).encode(question);
    return ENVELOPES.encode(new Envelope(runId, question.getClass().getName(), body.array()));
  }

  static <A extends Record> RecordCodec<A> answersTo(Question<A> question) {
    return codec(answerType(question.getClass()));
  }

  /** A of the {@code Question<A>} that the class implements. */
  @SuppressWarnings("unchecked")
  private static <A extends Record> Class<A> answerType(Class<?> question) {
    return Arrays.stream(question.getGenericInterfaces())
        .filter(ParameterizedType.class::isInstance)
        .map(ParameterizedType.class::cast)
        .filter(type -> type.getRawType() == Question.class)
        .map(type -> (Class<A>) type.getActualTypeArguments()[0])
        .findFirst()
        .orElseThrow(
            () -> new IllegalArgumentException(question + " does not declare its response type"));
  }

  @SuppressWarnings("unchecked")
  private static <T> RecordCodec<T> codec(Class<?> type) {
    return (RecordCodec<T>) CODECS.get(type);
  }

  private record Envelope(String runId, String question, byte[] body) {}

  /**
   * What a task asks at a desk: a record that {@link RecordCodec} can write.
   *
   * @param <A> the record that answers it
   */
  public interface Question<A extends Record> {
    /** Answers a question that only tells something. */
    record Noted() {}
  }
}
