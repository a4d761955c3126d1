package dev.triptych.spark.transport;

import dev.triptych.spark.transport.Desk.Question;
import java.io.Serializable;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Where tasks ask about their run; shipped in task closures.
 *
 * @param runId what is asked about another run is refused
 * @param driver the desk's endpoint
 */
public record DeskAddress(String runId, Address driver) implements Serializable {
  /**
   * Asks without blocking.
   *
   * @param endpoint to ask from
   * @param what names the question in the message of a timeout
   * @param timeout longest wait for the answer
   * @return the answer, or fails like {@link Endpoint#call}
   */
  public <A extends Record> CompletableFuture<A> ask(
      Endpoint endpoint, String what, Question<A> question, Duration timeout) {
    return endpoint.call(
        driver, what, Desk.encode(runId, question), timeout, Desk.<A>answersTo(question)::decode);
  }
}
