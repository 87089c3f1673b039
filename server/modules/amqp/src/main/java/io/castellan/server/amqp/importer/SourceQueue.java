package io.castellan.server.amqp.importer;

/**
 * A queue in RabbitMQ.
 *
 * @param isWill whether it holds a delayed will, which only a reconnect to RabbitMQ cancels
 */
record SourceQueue(String vhost, String name, String type, boolean exclusive, boolean isWill) {
  boolean isStream() {
    return type.equals("stream");
  }

  boolean isQuorum() {
    return type.equals("quorum");
  }

  @Override
  public String toString() {
    return ImportSummary.describe(isStream() ? "stream" : "queue", name, vhost);
  }
}
