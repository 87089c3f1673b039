package io.castellan.server.amqp.importer;

/** A queue in RabbitMQ. */
record SourceQueue(String vhost, String name, String type, boolean exclusive) {
  boolean isStream() {
    return type.equals("stream");
  }

  /** Returns whether it holds a delayed will, which only a reconnect to RabbitMQ cancels. */
  boolean isWill() {
    return name.startsWith("mqtt-will-");
  }

  boolean isQuorum() {
    return type.equals("quorum");
  }

  @Override
  public String toString() {
    return ImportSummary.describe(isStream() ? "stream" : "queue", name, vhost);
  }
}
