package io.castellan.server.amqp.relay;

/**
 * Who a message comes from. It is asked, on its event loop, each time before the message leaves for
 * a queue, because its client may have gone on through another node meanwhile.
 */
public interface Sender {
  /** The server itself, whose messages are always wanted. */
  Sender SERVER = delayed -> Verdict.SEND;

  /** What becomes of a message. */
  enum Verdict {
    SEND,
    /** Ask again soon. Later messages for the same queues wait behind it. */
    WAIT,
    /** The message counts as refused, although an earlier attempt may have stored it. */
    DROP
  }

  /**
   * Decides on a message.
   *
   * @param delayed whether it has had to wait for a leader, a link, or an earlier verdict
   */
  Verdict verdict(boolean delayed);
}
