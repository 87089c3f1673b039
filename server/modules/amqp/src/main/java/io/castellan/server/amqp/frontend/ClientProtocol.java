package io.castellan.server.amqp.frontend;

import io.castellan.amqp.protocol.AmqpException;
import org.jspecify.annotations.Nullable;

/** A protocol's side of a {@link ClientSocket}, which calls it on its event loop. */
public interface ClientProtocol {
  /** Takes the decoded input that {@link InputFlow#receive} passes on. */
  void handle(Object input);

  /** Returns the heap that an input takes while it waits. */
  int sizeOf(Object input);

  /** Returns the memory of the messages that have partly arrived. */
  long partialBytes();

  /** Returns the size that those will have, or may have if they do not say. */
  long announcedBytes();

  /** Closes the connection with an error, or for an operator. */
  void fail(AmqpException error);

  /** Returns a snapshot of an open connection. See {@link ClientSocket#describe}. */
  ConnectionInfo describe();

  /** Returns the numbers of that snapshot. A protocol with many idle clients skips the rest. */
  default ConnectionCounts counts() {
    return ConnectionCounts.of(describe());
  }

  /** The socket has closed. The protocol calls {@link ClientSocket#end}, unless it has. */
  void onClosed();

  /** Commands that waited while the connection {@linkplain InputFlow#isFull was full} may go on. */
  void onRoom();

  /** An alarm has blocked the connection, or with null has ended. */
  default void onBlocked(@Nullable String reason) {}

  default void sendHeartbeat() {}

  /** The client has missed its heartbeats, and its socket is about to be closed. */
  default void onSilence() {}

  /** Runs every few seconds, and returns whether it wants to run twice a second. */
  boolean tick(long nowMs);
}
