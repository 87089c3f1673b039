package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * The error returned for an admin operation.
 *
 * @param message the error message, or null if the code is sufficient
 */
public record KafkaAdminApiError(ErrorCode code, @Nullable String message) {
  /**
   * The length at which a message is truncated. A message may quote the request, and must fit in a
   * protocol string of 32,767 bytes whatever characters it contains.
   */
  private static final int MAX_MESSAGE_CHARS = 10_000;

  /** Truncates the error message if it is longer than {@link #MAX_MESSAGE_CHARS}. */
  public KafkaAdminApiError {
    if (message != null && message.length() > MAX_MESSAGE_CHARS) {
      message = message.substring(0, MAX_MESSAGE_CHARS) + "...";
    }
  }

  /** Returns the error for a failed metadata write, with a message if the code alone is unclear. */
  public static KafkaAdminApiError of(ErrorCode code) {
    return new KafkaAdminApiError(
        code,
        switch (code) {
          case CLUSTER_AUTHORIZATION_FAILED ->
              "The broker itself is not authorized to change this metadata. In ZooKeeper mode, check the ACLs of the znodes and the broker's login.";
          case POLICY_VIOLATION ->
              "The cluster has no room for this: the heap of the broker or of ZooKeeper is full (delete unused state, or raise -Xmx), a ZooKeeper quota is reached, or the data exceeds the maximum size of a ZooKeeper znode (jute.maxbuffer) or of a KRaft metadata batch (8 MiB).";
          case INVALID_REQUEST -> "The metadata store cannot hold a name or value in the request.";
          default -> null;
        });
  }
}
