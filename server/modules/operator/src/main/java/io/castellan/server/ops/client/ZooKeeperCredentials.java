package io.castellan.server.ops.client;

import io.castellan.server.failure.OperationException;
import io.castellan.server.zkclient.ZkClientSaslLoginLoader;
import io.castellan.server.zkclient.ZkClientSettings;
import io.castellan.zk.protocol.data.Id;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.Locale;

/** The ZooKeeper credentials that a console user has entered. */
public record ZooKeeperCredentials(Scheme scheme, String user, String password) {
  /** The header in which an API client sends its credentials with each request. */
  public static final String HEADER = "ZooKeeper-Authorization";

  private static final int MAX_CHARS = 1_024;

  /** The usual values of {@code DigestAuthenticationProvider.digestAlg}. */
  private static final List<String> DIGEST_ALGORITHMS = List.of("SHA-1", "SHA-256", "SHA3-256");

  /** The ZooKeeper authentication scheme with which the credentials are sent. */
  public enum Scheme {
    /** Digest authentication, as with {@code addauth digest} in zkCli.sh. */
    DIGEST,
    /** A SASL login with DIGEST-MD5. */
    SASL;

    /** Returns the name of the scheme in an ACL. */
    public String aclName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Rejects credentials with an invalid user name, control characters or excessive length. */
  public ZooKeeperCredentials {
    String both = user + password;
    if (user.isEmpty()
        || user.contains(":")
        || both.length() > MAX_CHARS
        || both.chars().anyMatch(Character::isISOControl)) {
      throw OperationException.badRequest(
          "ZooKeeper credentials need a user name without a colon. They may have up to "
              + MAX_CHARS
              + " characters, and no control characters.");
    }
  }

  /** Parses the value of {@link #HEADER}. */
  public static ZooKeeperCredentials parse(String header) {
    String[] parts = header.strip().split(" +", 2);
    String[] pair = parts[parts.length - 1].split(":", 2);
    for (Scheme scheme : Scheme.values()) {
      if (parts.length == 2 && pair.length == 2 && scheme.name().equalsIgnoreCase(parts[0])) {
        return new ZooKeeperCredentials(scheme, pair[0], pair[1]);
      }
    }
    throw OperationException.badRequest(
        "The " + HEADER + " header must be \"digest USER:PASSWORD\" or \"sasl USER:PASSWORD\".");
  }

  /** Returns the ZooKeeper principal as scheme and user name, such as {@code digest:alice}. */
  public String principal() {
    return scheme.aclName() + ":" + user;
  }

  ZkClientSettings applyTo(ZkClientSettings settings) {
    return scheme == Scheme.SASL
        ? settings.withLogin(ZkClientSaslLoginLoader.digestMd5(user, password))
        : settings.withIdentities(
            List.of(new ZkClientSettings.Identity(scheme.aclName(), userAndPassword())));
  }

  /** Returns whether the id of an ACL entry matches these credentials. */
  boolean matches(Id id) {
    if (!id.scheme().equals(scheme.aclName())) {
      return false;
    }
    // ZooKeeper accepts any password at a digest login, so the password hash must be compared as
    // well as the user name.
    return scheme == Scheme.SASL
        ? id.id().equals(user)
        : DIGEST_ALGORITHMS.stream().anyMatch(name -> id.id().equals(user + ":" + hash(name)));
  }

  private String hash(String algorithm) {
    try {
      return Base64.getEncoder()
          .encodeToString(MessageDigest.getInstance(algorithm).digest(userAndPassword()));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("The JDK lacks " + algorithm, e);
    }
  }

  private byte[] userAndPassword() {
    return (user + ":" + password).getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public String toString() {
    return principal();
  }
}
