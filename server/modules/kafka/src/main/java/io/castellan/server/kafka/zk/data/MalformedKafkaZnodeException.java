package io.castellan.server.kafka.zk.data;

/** Thrown when a znode's data cannot be parsed. The message names the path. */
public final class MalformedKafkaZnodeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public MalformedKafkaZnodeException(String path, String reason) {
    super("Invalid znode " + path + " (" + reason + ")");
  }
}
