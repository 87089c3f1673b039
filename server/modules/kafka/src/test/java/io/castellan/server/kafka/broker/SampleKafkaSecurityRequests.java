package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials.Request.ScramCredentialDeletion;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials.Request.ScramCredentialUpsertion;
import io.castellan.kafka.protocol.message.CreateAcls;
import io.castellan.kafka.protocol.message.CreateDelegationToken;
import io.castellan.kafka.protocol.message.DeleteAcls;
import io.castellan.kafka.protocol.message.DescribeAcls;
import io.castellan.kafka.protocol.message.DescribeDelegationToken;
import io.castellan.kafka.protocol.message.DescribeUserScramCredentials;
import io.castellan.kafka.protocol.message.ExpireDelegationToken;
import io.castellan.kafka.protocol.message.RenewDelegationToken;
import io.castellan.kafka.protocol.message.SaslAuthenticate;
import io.castellan.kafka.protocol.message.SaslHandshake;
import java.util.List;

/** Sample SASL, ACL, SCRAM and delegation token requests for {@link SampleKafkaRequests}. */
final class SampleKafkaSecurityRequests {
  private static final byte TOPIC = 2;
  private static final byte ANY = 1;
  private static final byte LITERAL = 3;
  private static final byte READ = 3;
  private static final byte ALLOW = 3;
  private static final byte SHA_256 = 1;
  private static final Bytes SALT = Bytes.wrap(new byte[] {1, 2, 3});

  private SampleKafkaSecurityRequests() {}

  static List<? extends Record> of(ApiKey api) {
    return switch (api) {
      case SASL_HANDSHAKE ->
          List.of(new SaslHandshake.Request("PLAIN"), new SaslHandshake.Request(""));
      case SASL_AUTHENTICATE -> List.of(new SaslAuthenticate.Request(SALT));
      case DESCRIBE_ACLS ->
          List.of(
              new DescribeAcls.Request(ANY, null, LITERAL, null, null, ANY, ANY),
              new DescribeAcls.Request(TOPIC, "a", LITERAL, "User:a", "*", READ, ALLOW));
      case CREATE_ACLS ->
          List.of(
              new CreateAcls.Request(List.of()),
              new CreateAcls.Request(
                  List.of(
                      new CreateAcls.Request.AclCreation(
                          TOPIC, "a", LITERAL, "User:a", "*", READ, ALLOW))));
      case DELETE_ACLS ->
          List.of(
              new DeleteAcls.Request(List.of()),
              new DeleteAcls.Request(
                  List.of(
                      new DeleteAcls.Request.Filter(ANY, null, LITERAL, null, null, ANY, ANY))));
      case DESCRIBE_USER_SCRAM_CREDENTIALS ->
          List.of(
              new DescribeUserScramCredentials.Request(null),
              new DescribeUserScramCredentials.Request(
                  List.of(
                      new DescribeUserScramCredentials.Request.UserName("a"),
                      new DescribeUserScramCredentials.Request.UserName("b"),
                      new DescribeUserScramCredentials.Request.UserName("b"))));
      case ALTER_USER_SCRAM_CREDENTIALS ->
          List.of(
              new AlterUserScramCredentials.Request(
                  List.of(new ScramCredentialDeletion("a", SHA_256)),
                  List.of(
                      new ScramCredentialUpsertion("b c", SHA_256, 4096, SALT, SALT),
                      new ScramCredentialUpsertion("d", SHA_256, 1, SALT, SALT),
                      new ScramCredentialUpsertion("", (byte) 9, 4096, SALT, SALT))));
      case CREATE_DELEGATION_TOKEN ->
          List.of(
              new CreateDelegationToken.Request(null, null, List.of(), -1),
              new CreateDelegationToken.Request(
                  "User",
                  "a",
                  List.of(new CreateDelegationToken.Request.CreatableRenewers("Group", "b")),
                  1000));
      case RENEW_DELEGATION_TOKEN -> List.of(new RenewDelegationToken.Request(SALT, -1));
      case EXPIRE_DELEGATION_TOKEN -> List.of(new ExpireDelegationToken.Request(SALT, -1));
      case DESCRIBE_DELEGATION_TOKEN ->
          List.of(
              new DescribeDelegationToken.Request(null),
              new DescribeDelegationToken.Request(
                  List.of(new DescribeDelegationToken.Request.Owner("User", "a"))));
      default -> List.of();
    };
  }
}
