package io.castellan.server.console.web;

import io.castellan.server.config.ConsoleConfig;
import io.castellan.server.failure.OperationException;
import io.castellan.server.http.AuthorizationHeader;
import io.castellan.server.ops.AmqpLoginException;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.ManagementClient;
import org.jspecify.annotations.Nullable;

/**
 * A user's AMQP credentials. They go with each call of the management API, so a changed password or
 * tag applies at once.
 */
record AmqpLogin(String user, String authorization) {
  /** The header for API clients whose Authorization header holds their Kafka credentials. */
  static final String HEADER = "AMQP-Authorization";

  static AmqpLogin of(Authenticator.Credentials credentials) {
    // Basic authentication would take the rest of a name with a colon as part of the password.
    if (credentials.user().isEmpty()
        || credentials.user().contains(":")
        || !credentials.isWellFormed()) {
      throw new AmqpLoginException(ManagementClient.LOGIN_REFUSED);
    }
    return new AmqpLogin(
        credentials.user(),
        AuthorizationHeader.basic(credentials.user() + ":" + credentials.secret()));
  }

  /** Returns null if the request has no header with AMQP credentials. */
  static @Nullable AmqpLogin fromHeaders(WebRequest request, ConsoleConfig config) {
    String header = request.http().header(HEADER);
    if (header == null && !config.requiresLogin()) {
      header = request.http().header("Authorization");
    }
    try {
      return header == null ? null : of(Authenticator.parse(header));
    } catch (OperationException e) {
      throw new AmqpLoginException("Send the AMQP user name and password as Basic credentials.");
    }
  }

  ManagementClient client(ClusterConnectionConfig cluster, WebRequest request) {
    return new ManagementClient(cluster.managementApi(), authorization, request.clientAddress());
  }

  @Override
  public String toString() {
    return "AmqpLogin[" + user + "]";
  }
}
