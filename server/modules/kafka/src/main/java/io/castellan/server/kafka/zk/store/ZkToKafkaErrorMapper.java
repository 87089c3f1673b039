package io.castellan.server.kafka.zk.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.zk.protocol.KeeperError;

/** Maps the result of a ZooKeeper write to a Kafka error code. */
public final class ZkToKafkaErrorMapper {
  private ZkToKafkaErrorMapper() {}

  /** Returns the error code for the client, which is {@code NONE} for a successful write. */
  public static ErrorCode toErrorCode(KeeperError result) {
    return switch (result) {
      case OK -> ErrorCode.NONE;
      case NO_AUTH, INVALID_ACL -> ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
      // A name in the request is not a valid name for a znode.
      case BAD_ARGUMENTS -> ErrorCode.INVALID_REQUEST;
      // The data exceeds the znode size limit, or ZooKeeper has no room. POLICY_VIOLATION is
      // returned
      // because clients do not retry it.
      case MARSHALLING_ERROR, QUOTA_EXCEEDED -> ErrorCode.POLICY_VIOLATION;
      // Any other error typically means that the ZooKeeper session was lost. The write's outcome is
      // unknown, and a retry may succeed.
      default -> ErrorCode.REQUEST_TIMED_OUT;
    };
  }
}
