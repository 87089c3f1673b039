package io.castellan.server.ops.access;

import io.castellan.server.auth.ScramHash;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A user's password for one SCRAM mechanism. */
public record NewPassword(
    String name,
    @OpenApiDescription("SCRAM-SHA-256 or SCRAM-SHA-512") String mechanism,
    String password,
    @OpenApiDescription("From 4096, the default, to 16384") @Nullable Integer iterations) {
  // Apache Kafka's limits on SCRAM iterations. They apply here too, because the client salts the
  // password.
  static final int MIN_ITERATIONS = 4_096;
  public static final int MAX_ITERATIONS = 16_384;

  private static final int MAX_PASSWORD_LENGTH = 1_000;

  public NewPassword {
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

  public static ScramHash hashOf(String mechanism) {
    ScramHash hash = ScramHash.forMechanismName(mechanism.toUpperCase(Locale.ROOT));
    if (hash == null) {
      throw OperationException.badRequest("mechanism must be SCRAM-SHA-256 or SCRAM-SHA-512.");
    }
    return hash;
  }
}
