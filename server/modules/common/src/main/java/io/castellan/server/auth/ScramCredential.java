package io.castellan.server.auth;

import java.util.Base64;
import java.util.HashMap;
import java.util.Map;

/**
 * A user's stored SCRAM credential. It is enough to verify a client's proof, but not to produce
 * one.
 */
public record ScramCredential(byte[] salt, byte[] storedKey, byte[] serverKey, int iterations) {

  /**
   * Parses the format in which Apache Kafka stores credentials: {@code
   * salt=…,stored_key=…,server_key=…,iterations=4096}.
   *
   * @throws IllegalArgumentException if the text is malformed; the message omits the text, which is
   *     secret
   */
  public static ScramCredential parse(String text) {
    Map<String, String> fields = new HashMap<>();
    for (String field : text.split(",", -1)) {
      int equals = field.indexOf('=');
      if (equals > 0) {
        fields.put(field.substring(0, equals), field.substring(equals + 1));
      }
    }
    return new ScramCredential(
        bytes(fields, "salt"),
        bytes(fields, "stored_key"),
        bytes(fields, "server_key"),
        Integer.parseInt(required(fields, "iterations")));
  }

  private static byte[] bytes(Map<String, String> fields, String name) {
    return Base64.getDecoder().decode(required(fields, name));
  }

  private static String required(Map<String, String> fields, String name) {
    String value = fields.get(name);
    if (value == null) {
      throw new IllegalArgumentException("The SCRAM credential is missing the field " + name);
    }
    return value;
  }

  /** Returns the credential in the format that {@link #parse} reads. */
  public String text() {
    Base64.Encoder base64 = Base64.getEncoder();
    return "salt="
        + base64.encodeToString(salt)
        + ",stored_key="
        + base64.encodeToString(storedKey)
        + ",server_key="
        + base64.encodeToString(serverKey)
        + ",iterations="
        + iterations;
  }

  /** Returns a placeholder string, because all fields of a SCRAM credential are secret. */
  @Override
  public String toString() {
    return "ScramCredential[hidden]";
  }
}
