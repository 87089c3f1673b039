package io.castellan.server.console.access;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.message.AlterUserScramCredentials;
import io.castellan.kafka.protocol.message.DescribeUserScramCredentials;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.OperationException;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.client.KafkaErrorTranslator;
import io.castellan.server.ops.client.MetadataPropagationWaiter;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One page of the cluster's SCRAM credentials (KIP-554), and the actions that change them. */
public record ScramUsers(ListPage<ScramUser> credentials) {
  // Apache Kafka's limits on SCRAM iterations. The console enforces them too, because it computes
  // the salted password itself.
  private static final int MIN_ITERATIONS = 4_096;
  private static final int MAX_ITERATIONS = 16_384;

  private static final int MAX_PASSWORD_LENGTH = 1_000;
  private static final int SALT_BYTES = 32;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** The search text and pagination parameters for listing SCRAM users. */
  public record UserSearch(
      @OpenApiDescription("Text that the name must contain, ignoring case") @Nullable String search,
      @Nullable Integer page,
      @Nullable Integer pageSize) {}

  /** A user's credential for one mechanism. */
  public record ScramUser(String name, String mechanism, int iterations) {}

  record CredentialId(
      String name, @OpenApiDescription("SCRAM-SHA-256 or SCRAM-SHA-512") String mechanism) {
    CredentialId {
      mechanism = hashOf(mechanism).mechanism();
    }
  }

  record NewPassword(
      String name,
      @OpenApiDescription("SCRAM-SHA-256 or SCRAM-SHA-512") String mechanism,
      String password,
      @OpenApiDescription("From 4096, the default, to 16384") @Nullable Integer iterations) {
    NewPassword {
      name = NameValidator.checked("user name", name);
      if (!name.equals(name.strip())) {
        throw OperationException.badRequest("The user name must not start or end with a space.");
      }
      mechanism = hashOf(mechanism).mechanism();
      if (password.isEmpty() || password.length() > MAX_PASSWORD_LENGTH) {
        throw OperationException.badRequest(
            "The password must have 1 to " + MAX_PASSWORD_LENGTH + " characters.");
      }
      if (iterations != null && (iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS)) {
        throw OperationException.badRequest(
            "iterations must be from " + MIN_ITERATIONS + " to " + MAX_ITERATIONS + ".");
      }
    }

    @Override
    public String toString() {
      return "NewPassword[hidden]";
    }
  }

  private static ScramHash hashOf(String mechanism) {
    ScramHash hash = ScramHash.forMechanismName(mechanism.toUpperCase(Locale.ROOT));
    if (hash == null) {
      throw OperationException.badRequest("mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512.");
    }
    return hash;
  }

  static ScramUsers fetch(UserSession session, UserSearch input) {
    String text = Objects.requireNonNullElse(input.search(), "").strip().toLowerCase(Locale.ROOT);
    List<ScramUser> matching =
        describeAll(session.kafka()).stream()
            .filter(user -> user.name().toLowerCase(Locale.ROOT).contains(text))
            .sorted(Comparator.comparing(ScramUser::name).thenComparing(ScramUser::mechanism))
            .toList();
    return new ScramUsers(ListPage.of(matching, input.page(), input.pageSize()));
  }

  private static List<ScramUser> describeAll(KafkaClusterClient kafka) {
    DescribeUserScramCredentials.Response response =
        kafka.sendToAnyBroker(
            KafkaCall.of(
                new DescribeUserScramCredentials.Request(null),
                DescribeUserScramCredentials.Response.class));
    KafkaErrorTranslator.check(response.errorCode(), response.errorMessage(), "list SCRAM users");
    List<ScramUser> users = new ArrayList<>();
    for (DescribeUserScramCredentials.Response.Result user : response.results()) {
      for (DescribeUserScramCredentials.Response.CredentialInfo info : user.credentialInfos()) {
        ScramHash hash = ScramHash.forCode(info.mechanism());
        users.add(
            new ScramUser(
                user.user(), hash == null ? "unknown" : hash.mechanism(), info.iterations()));
      }
    }
    return users;
  }

  /**
   * Sets a user's SCRAM password. Only the salted password is sent to the broker, never the
   * plaintext.
   */
  static String setPassword(UserSession session, NewPassword input) {
    ScramHash hash = hashOf(input.mechanism());
    int iterations = Objects.requireNonNullElse(input.iterations(), MIN_ITERATIONS);
    byte[] salt = new byte[SALT_BYTES];
    RANDOM.nextBytes(salt);
    AlterUserScramCredentials.Request.ScramCredentialUpsertion upsertion =
        new AlterUserScramCredentials.Request.ScramCredentialUpsertion(
            input.name(),
            hash.code(),
            iterations,
            Bytes.wrap(salt),
            Bytes.wrap(hash.saltedPassword(input.password(), salt, iterations)));
    alter(
        session.kafka(),
        new AlterUserScramCredentials.Request(List.of(), List.of(upsertion)),
        "set the password");
    ScramUser expected = new ScramUser(input.name(), input.mechanism(), iterations);
    MetadataPropagationWaiter.await(() -> describeAll(session.kafka()).contains(expected));
    return "Set the " + input.mechanism() + " password.";
  }

  static String delete(UserSession session, CredentialId input) {
    AlterUserScramCredentials.Request.ScramCredentialDeletion deletion =
        new AlterUserScramCredentials.Request.ScramCredentialDeletion(
            NameValidator.checked("user name", input.name()), hashOf(input.mechanism()).code());
    alter(
        session.kafka(),
        new AlterUserScramCredentials.Request(List.of(deletion), List.of()),
        "delete the credential");
    MetadataPropagationWaiter.await(
        () ->
            describeAll(session.kafka()).stream()
                .noneMatch(
                    user ->
                        user.name().equals(input.name())
                            && user.mechanism().equals(input.mechanism())));
    return "Deleted the " + input.mechanism() + " credential.";
  }

  private static void alter(
      KafkaClusterClient kafka, AlterUserScramCredentials.Request request, String attempt) {
    AlterUserScramCredentials.Response.Result result =
        kafka
            .sendToController(KafkaCall.of(request, AlterUserScramCredentials.Response.class))
            .results()
            .get(0);
    KafkaErrorTranslator.check(
        result.errorCode(), result.errorMessage(), attempt + " of " + result.user());
  }
}
