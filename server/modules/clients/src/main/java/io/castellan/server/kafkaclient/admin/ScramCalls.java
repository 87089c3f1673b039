package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials.Request.ScramCredentialDeletion;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials.Request.ScramCredentialUpsertion;
import io.castellan.kafka.protocol.message.DescribeUserScramCredentials;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.kafkaclient.KafkaCall;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;

/**
 * The calls for SCRAM credentials (KIP-554). Changes go to the controller one at a time, because
 * Apache's refuses to change a user twice in a request.
 */
public final class ScramCalls {
  private static final int SALT_BYTES = 32;

  /** A user's credential for one mechanism. */
  public record ScramUser(String name, String mechanism, int iterations) {}

  private ScramCalls() {}

  public static KafkaCall<?, AdminResult<List<ScramUser>>> describe() {
    // Null also means all users, but Apache Kafka never responds to that if its ACLs deny it.
    var request = new DescribeUserScramCredentials.Request(List.of());
    return KafkaCall.of(request, DescribeUserScramCredentials.Response.class)
        .map(response -> {
          List<ScramUser> users = new ArrayList<>();
          for (var user : response.results()) {
            for (var info : user.credentialInfos()) {
              ScramHash hash = ScramHash.forCode(info.mechanism());
              String mechanism = hash == null ? "unknown" : hash.mechanism();
              users.add(new ScramUser(user.user(), mechanism, info.iterations()));
            }
          }
          return AdminResult.of(users, response.errorCode(), response.errorMessage());
        });
  }

  /** Sets a password. It is salted here, and never sent. */
  public static KafkaCall<?, AdminError> set(
      String user, ScramHash hash, String password, int iterations) {
    byte[] salt = new byte[SALT_BYTES];
    new SecureRandom().nextBytes(salt);
    Bytes salted = Bytes.wrap(hash.saltedPassword(password, salt, iterations));
    return set(
        new ScramCredentialUpsertion(user, hash.code(), iterations, Bytes.wrap(salt), salted));
  }

  public static KafkaCall<?, AdminError> set(ScramCredentialUpsertion credential) {
    return alter(new AlterUserScramCredentials.Request(List.of(), List.of(credential)));
  }

  public static KafkaCall<?, AdminError> delete(String user, ScramHash hash) {
    var deletion = new ScramCredentialDeletion(user, hash.code());
    return alter(new AlterUserScramCredentials.Request(List.of(deletion), List.of()));
  }

  private static KafkaCall<?, AdminError> alter(AlterUserScramCredentials.Request request) {
    return KafkaCall.of(request, AlterUserScramCredentials.Response.class)
        .map(response ->
            AdminError.only(
                response.results(), each -> AdminError.of(each.errorCode(), each.errorMessage())));
  }
}
