package io.castellan.server.kafka.handler.security;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import org.jspecify.annotations.Nullable;

/** The error messages of the requests that change ACLs. */
final class KafkaAclErrorMessages {
  static final String NO_AUTHORIZER = "No Authorizer is configured.";

  private KafkaAclErrorMessages() {}

  /** Returns the message for the result of an update in the ACL store. */
  static @Nullable String of(ErrorCode result) {
    return result == ErrorCode.UNKNOWN_SERVER_ERROR
        ? "The resource's stored ACLs cannot be read or written. The server's log has the cause."
        : KafkaAdminApiError.of(result).message();
  }
}
