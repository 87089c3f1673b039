package io.castellan.server.zk.auth;

import io.castellan.zk.protocol.data.Id;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code digest} scheme, whose id is a user name and a hash of the user name and password.
 *
 * @param algorithm the hash algorithm ({@code zookeeper.DigestAuthenticationProvider.digestAlg})
 * @param superDigest the id of the super user ({@code
 *     zookeeper.DigestAuthenticationProvider.superDigest}), or empty if there is none
 */
public record DigestAuthScheme(String algorithm, String superDigest) implements ZkAuthScheme {
  /**
   * Validates the algorithm.
   *
   * @throws IllegalArgumentException if the JVM does not support it
   */
  public DigestAuthScheme {
    messageDigest(algorithm);
  }

  public static final String NAME = "digest";

  /** The super user's id, which passes every permission check. */
  public static final Id SUPER = new Id("super", "");

  /** Apache ZooKeeper's default configuration: SHA1 and no super user. */
  public static final DigestAuthScheme DEFAULT = new DigestAuthScheme("SHA1", "");

  /**
   * Returns the digest id for the credentials {@code user:password}. A wrong password does not make
   * authentication fail; it only produces a different id.
   */
  @Override
  public @Nullable List<Id> authenticate(byte @Nullable [] credentials, String ip) {
    if (credentials == null) {
      return null;
    }
    String id = digestId(credentials);
    List<Id> identities = new ArrayList<>(2);
    if (!superDigest.isEmpty() && id.equals(superDigest)) {
      identities.add(SUPER);
    }
    identities.add(new Id(NAME, id));
    return identities;
  }

  /** Returns {@code user:} followed by the Base64 hash of {@code user:password}. */
  private String digestId(byte[] credentials) {
    String text = new String(credentials, StandardCharsets.UTF_8);
    String user = text.split(":", 2)[0];
    // Like Apache ZooKeeper, hash the decoded string, so invalid UTF-8 is hashed as replacement
    // characters.
    byte[] hash = messageDigest(algorithm).digest(text.getBytes(StandardCharsets.UTF_8));
    return user + ":" + Base64.getEncoder().encodeToString(hash);
  }

  private static MessageDigest messageDigest(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalArgumentException(
          "zookeeper.DigestAuthenticationProvider.digestAlg is "
              + algorithm
              + ", which this JVM does not support. Use a MessageDigest algorithm such as SHA1 or"
              + " SHA-256",
          e);
    }
  }

  /**
   * Returns whether the id has the form {@code user:hash}. Like Apache ZooKeeper, this ignores
   * trailing colons.
   */
  @Override
  public boolean isValid(String id) {
    int end = id.length();
    while (end > 0 && id.charAt(end - 1) == ':') {
      end--;
    }
    int colon = id.indexOf(':');
    return colon >= 0 && colon == id.lastIndexOf(':', end - 1);
  }

  @Override
  public boolean matches(String clientId, String aclId) {
    return clientId.equals(aclId);
  }

  @Override
  public boolean isAuthenticated() {
    return true;
  }

  @Override
  public String name() {
    return NAME;
  }
}
