package io.castellan.compat.kafka;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.security.token.delegation.DelegationToken;

/** The settings of a KRaft cluster with ACLs and tokens, and of the clients that log in to it. */
final class ScramClients {
  /** Leaves the nodes and the clients of the PLAINTEXT listener free of ACLs. */
  static final List<String> SERVER_CONFIG =
      List.of(
          "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          "super.users=User:ANONYMOUS",
          "delegation.token.secret.key=token-secret");

  private ScramClients() {}

  static String password(String user) {
    return user + "-secret";
  }

  /** Returns the options of {@code kafka-storage.sh format} that add a user. */
  static String addScram(String user) {
    return "--add-scram=SCRAM-SHA-256=[name=" + user + ",password=" + password(user) + "]";
  }

  static UserScramCredentialUpsertion credential(String user) {
    return new UserScramCredentialUpsertion(
        user, new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), password(user));
  }

  static Admin admin(int port, String user) {
    return login(port, "username=\"" + user + "\" password=\"" + password(user) + "\"");
  }

  static Admin admin(int port, DelegationToken token) {
    return login(
        port,
        "tokenauth=true username=\"%s\" password=\"%s\""
            .formatted(token.tokenInfo().tokenId(), token.hmacAsBase64String()));
  }

  private static Admin login(int port, String options) {
    return Admin.create(
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + port,
            "security.protocol",
            "SASL_PLAINTEXT",
            "sasl.mechanism",
            "SCRAM-SHA-256",
            "sasl.jaas.config",
            ScramLoginModule.class.getName() + " required " + options + ";"));
  }
}
