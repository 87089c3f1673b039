package io.castellan.server.amqp.queue;

import io.castellan.server.amqp.wire.WireId;

/** How a delivery ends. */
public enum Outcome {
  @WireId("ACK")
  ACK,
  @WireId("REQUEUE")
  REQUEUE,
  /** Rejected without requeue, which makes it a dead letter. */
  @WireId("DISCARD")
  DISCARD,
  /** Requeued before any client has seen it, so it does not count towards a delivery limit. */
  @WireId("RELEASE")
  RELEASE,
  /** Requeued because its channel has closed, and not at the client's request. */
  @WireId("ABANDON")
  ABANDON;

  public boolean requeues() {
    return this != ACK && this != DISCARD;
  }
}
