package io.castellan.server.kafka.network;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The responder of a request that did not come from a connection of its own.
 *
 * @param done receives the response, or null where a connection would have been closed
 */
public record CallbackResponder<R extends Record>(Consumer<@Nullable R> done)
    implements KafkaRequestResponder<R> {
  @Override
  public void send(R response) {
    done.accept(response);
  }

  @Override
  public void sendAndClose(R response) {
    done.accept(response);
  }

  @Override
  public void sendNoResponse() {
    done.accept(null);
  }

  @Override
  public void close(String reason) {
    done.accept(null);
  }
}
