package io.castellan.compat.amqp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ShutdownSignalException;
import io.castellan.testing.Await;
import java.io.IOException;
import java.time.Duration;

/** Checks how the server closes a channel or a connection. */
final class Refusals {
  private Refusals() {}

  /** Something done on a channel. */
  interface Action {
    void run(Channel channel) throws Exception;
  }

  /**
   * Checks that an action on a new channel is refused.
   *
   * @param expected the reply code and text, with {@code V} for the vhost
   */
  static void assertRefused(Vhost vhost, String expected, Action action) throws Exception {
    assertRefused(vhost, vhost.channel(), expected, action);
  }

  static void assertRefused(Vhost vhost, Channel channel, String expected, Action action) {
    Exception failure =
        assertThrows(
            Exception.class,
            () -> {
              action.run(channel);
              roundTrip(channel);
            },
            expected);
    assertEquals(expected, vhost.anonymize(closeReason(failure)));
  }

  /** Returns once the server has handled what was sent on the channel. Needs no permission. */
  static void roundTrip(Channel channel) throws IOException {
    channel.rpc(new AMQP.Channel.Flow.Builder().active(true).build());
  }

  /**
   * Returns the reply code and text that caused a failure. They follow "connection " if the whole
   * connection was closed.
   */
  static String closeReason(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof ShutdownSignalException signal) {
        if (signal.getReason() instanceof AMQP.Channel.Close close) {
          return close.getReplyCode() + " " + close.getReplyText();
        }
        if (signal.getReason() instanceof AMQP.Connection.Close close) {
          return "connection " + close.getReplyCode() + " " + close.getReplyText();
        }
      }
    }
    throw new AssertionError("The server sent no close method", failure);
  }

  /** Waits until the server closes a channel or its connection, and returns the reason. */
  static String awaitClose(Channel channel) {
    Await.until("the channel to close", Duration.ofSeconds(30), () -> !channel.isOpen());
    return closeReason(channel.getCloseReason());
  }
}
