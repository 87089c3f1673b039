package io.castellan.server.auth;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Map;
import javax.security.sasl.SaslException;

/**
 * The server side of SASL PLAIN (RFC 4616), in which the client sends its user name and password.
 */
public final class PlainSaslMechanism implements SaslServerMechanism {
  /** The SASL mechanism name. */
  public static final String NAME = "PLAIN";

  private final Map<String, String> users;

  /**
   * Creates the mechanism.
   *
   * @param users passwords by user name
   */
  public PlainSaslMechanism(Map<String, String> users) {
    this.users = Map.copyOf(users);
  }

  /**
   * Returns the SASL PLAIN message that a client sends to authenticate with the given user name and
   * password.
   */
  public static byte[] token(String user, String password) {
    return ("\0" + user + "\0" + password).getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public SaslServerExchange newExchange() {
    return new Exchange();
  }

  private final class Exchange implements SaslServerExchange {
    private String user = "";
    private String claimedUser = "";

    @Override
    public byte[] evaluateResponse(byte[] token) throws SaslException {
      String[] parts = new String(token, StandardCharsets.UTF_8).split("\0", -1);
      if (parts.length != 3 || parts[1].isEmpty() || !user.isEmpty()) {
        throw new SaslException(
            "Invalid SASL/PLAIN message: a user name and a password are required");
      }
      claimedUser = parts[1];
      if (!parts[0].isEmpty() && !parts[0].equals(parts[1])) {
        throw new SaslException("The authorization id differs from the user name");
      }
      String password = users.get(parts[1]);
      if (password == null || !MessageDigest.isEqual(bytes(password), bytes(parts[2]))) {
        throw new SaslException("Invalid user name or password");
      }
      user = parts[1];
      return new byte[0];
    }

    private static byte[] bytes(String text) {
      return text.getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public boolean isComplete() {
      return !user.isEmpty();
    }

    @Override
    public String claimedUser() {
      return claimedUser;
    }

    @Override
    public String authorizationId() {
      return user;
    }

    @Override
    public void close() {}
  }
}
