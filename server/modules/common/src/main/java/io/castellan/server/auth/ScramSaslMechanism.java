package io.castellan.server.auth;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/**
 * The server side of SASL SCRAM (RFC 5802), in which a client proves that it knows its password
 * without sending it.
 *
 * <p>The RFC suggests continuing the exchange for unknown users to hide which users exist.
 * Castellan rejects them immediately, as Apache Kafka does; clients get the same error either way.
 */
public final class ScramSaslMechanism implements SaslServerMechanism {
  private static final int NONCE_BYTES = 18;

  private final ScramHash hash;
  private final Function<String, @Nullable ScramCredential> credentials;
  private final DelegationTokenLookup tokens;
  private final SecureRandom random = new SecureRandom();

  /**
   * Creates the mechanism without delegation token support.
   *
   * @param credentials returns a user's current credential, or null if the user has none
   */
  public ScramSaslMechanism(
      ScramHash hash, Function<String, @Nullable ScramCredential> credentials) {
    this(hash, credentials, DelegationTokenLookup.NONE);
  }

  /** Creates a SCRAM mechanism that accepts delegation tokens as well as user passwords. */
  public ScramSaslMechanism(
      ScramHash hash,
      Function<String, @Nullable ScramCredential> credentials,
      DelegationTokenLookup tokens) {
    this.hash = hash;
    this.credentials = credentials;
    this.tokens = tokens;
  }

  @Override
  public String name() {
    return hash.mechanism();
  }

  @Override
  public SaslServerExchange newExchange() {
    byte[] nonce = new byte[NONCE_BYTES];
    random.nextBytes(nonce);
    return new Exchange(Base64.getEncoder().encodeToString(nonce));
  }

  private final class Exchange implements SaslServerExchange {
    private final String nonce;
    private String user = "";
    private String claimedUser = "";
    private String firstMessages = "";
    private String header = "";
    private @Nullable ScramCredential credential;
    private DelegationTokenLookup.@Nullable TokenCredential token;
    private boolean complete;

    Exchange(String nonce) {
      this.nonce = nonce;
    }

    @Override
    public byte[] evaluateResponse(byte[] clientMessage) throws SaslException {
      String message = new String(clientMessage, StandardCharsets.UTF_8);
      String response =
          credential == null ? handleClientFirst(message) : handleClientFinal(message, credential);
      return response.getBytes(StandardCharsets.UTF_8);
    }

    /** Handles the client-first message, {@code n,a=…,n=user,r=nonce}, which names the user. */
    private String handleClientFirst(String message) throws SaslException {
      String[] parts = message.split(",", 3);
      if (parts.length < 3 || !(parts[0].equals("n") || parts[0].equals("y"))) {
        throw new SaslException(
            "Invalid SCRAM client-first message: the format is n,,n=user,r=nonce");
      }
      Map<String, String> fields = parseFields(parts[2]);
      String name = unescapeUserName(requiredField(fields, "n"));
      claimedUser = name;
      if (!parts[1].isEmpty() && !parts[1].equals("a=" + fields.get("n"))) {
        throw new SaslException("The authorization id differs from the user name");
      }
      boolean byToken = "true".equals(fields.get("tokenauth"));
      token = byToken ? tokens.find(name, hash) : null;
      ScramCredential found =
          token != null ? token.credential() : byToken ? null : credentials.apply(name);
      if (found == null) {
        throw new SaslException("Unknown SCRAM " + (byToken ? "token" : "user"));
      }
      user = token == null ? name : token.owner();
      credential = found;
      header = parts[0] + "," + parts[1] + ",";
      String response =
          "r="
              + requiredField(fields, "r")
              + nonce
              + ",s="
              + Base64.getEncoder().encodeToString(found.salt())
              + ",i="
              + found.iterations();
      firstMessages = parts[2] + "," + response;
      return response;
    }

    /**
     * Handles the client-final message, {@code c=header,r=nonces,p=proof}, and verifies the proof.
     */
    private String handleClientFinal(String message, ScramCredential storedCredential)
        throws SaslException {
      int end = message.lastIndexOf(",p=");
      Map<String, String> fields = parseFields(message);
      if (complete || end < 0 || !requiredField(fields, "r").endsWith(nonce)) {
        throw new SaslException(
            "Invalid SCRAM client-final message: c=, p= and the server's nonce in r= are required");
      }
      if (!header.equals(new String(base64Field(fields, "c"), StandardCharsets.UTF_8))) {
        throw new SaslException(
            "The SCRAM channel binding does not match the client-first message");
      }
      String authMessage = firstMessages + "," + message.substring(0, end);
      byte[] proof = base64Field(fields, "p");
      byte[] signature = hash.hmac(storedCredential.storedKey(), authMessage);
      if (proof.length != signature.length
          || !MessageDigest.isEqual(
              hash.hash(ScramHash.xor(proof, signature)), storedCredential.storedKey())) {
        throw new SaslException("Invalid password");
      }
      complete = true;
      return "v="
          + Base64.getEncoder()
              .encodeToString(hash.hmac(storedCredential.serverKey(), authMessage));
    }

    @Override
    public boolean isComplete() {
      return complete;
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
    public boolean isTokenAuthenticated() {
      return token != null;
    }

    @Override
    public long lifetimeMs() {
      return token == null ? Long.MAX_VALUE : token.lifetimeMs();
    }

    @Override
    public void close() {}
  }

  static Map<String, String> parseFields(String message) {
    Map<String, String> fields = new HashMap<>();
    for (String field : message.split(",", -1)) {
      int equals = field.indexOf('=');
      if (equals > 0) {
        fields.putIfAbsent(field.substring(0, equals), field.substring(equals + 1));
      }
    }
    return fields;
  }

  static String requiredField(Map<String, String> fields, String name) throws SaslException {
    String value = fields.get(name);
    if (value == null || value.isEmpty()) {
      throw new SaslException("Invalid SCRAM message: missing attribute " + name + "=");
    }
    return value;
  }

  static byte[] base64Field(Map<String, String> fields, String name) throws SaslException {
    try {
      return Base64.getDecoder().decode(requiredField(fields, name));
    } catch (IllegalArgumentException e) {
      throw new SaslException(
          "Invalid SCRAM message: attribute " + name + "= is not valid Base64", e);
    }
  }

  private static String unescapeUserName(String name) {
    return name.replace("=2C", ",").replace("=3D", "=");
  }
}
