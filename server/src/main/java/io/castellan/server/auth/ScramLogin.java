package io.castellan.server.auth;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.Map;
import javax.security.sasl.SaslException;

/**
 * The client side of a SCRAM login (RFC 5802).
 *
 * @param hash the SCRAM mechanism
 * @param user the user name
 * @param password the password, which must not be logged
 */
public record ScramLogin(ScramHash hash, String user, String password) implements SaslLogin {
  private static final int NONCE_BYTES = 18;
  private static final int MIN_ITERATIONS = 4096;

  /** Limits how long a server can make the event loop spend on hashing. */
  private static final int MAX_ITERATIONS = 1_000_000;

  private static final String HEADER = "n,,";

  @Override
  public String mechanism() {
    return hash.mechanism();
  }

  @Override
  public Attempt begin(String host) {
    byte[] nonce = new byte[NONCE_BYTES];
    new SecureRandom().nextBytes(nonce);
    return new Exchange(Base64.getEncoder().encodeToString(nonce));
  }

  /** Omits the password. */
  @Override
  public String toString() {
    return mechanism() + " as " + user;
  }

  private enum Said {
    NOTHING,
    NAME,
    PROOF,
    ALL
  }

  private final class Exchange implements Attempt {
    private final String nonce;
    private Said said = Said.NOTHING;
    private byte[] serverSignature = {};

    Exchange(String nonce) {
      this.nonce = nonce;
    }

    private String first() {
      return "n=" + user.replace("=", "=3D").replace(",", "=2C") + ",r=" + nonce;
    }

    @Override
    public byte[] answer(byte[] challenge) throws SaslException {
      String message = new String(challenge, StandardCharsets.UTF_8);
      String answer =
          switch (said) {
            case NOTHING -> say(Said.NAME, HEADER + first());
            case NAME -> say(Said.PROOF, proof(message));
            case PROOF -> say(Said.ALL, checked(message));
            case ALL -> throw new SaslException("The SASL exchange is already complete");
          };
      return answer.getBytes(StandardCharsets.UTF_8);
    }

    private String say(Said next, String message) {
      said = next;
      return message;
    }

    private String proof(String message) throws SaslException {
      Map<String, String> fields = Scram.fields(message);
      String both = Scram.required(fields, "r");
      int iterations = iterations(fields);
      if (!both.startsWith(nonce) || both.equals(nonce)) {
        throw new SaslException("The server's SCRAM nonce does not extend the client's nonce");
      }
      byte[] salted = hash.salted(password, Scram.decoded(fields, "s"), iterations);
      String header = Base64.getEncoder().encodeToString(HEADER.getBytes(StandardCharsets.UTF_8));
      String last = "c=" + header + ",r=" + both;
      String all = first() + "," + message + "," + last;
      byte[] clientKey = hash.clientKey(salted);
      ScramCredential kept = hash.credential(new byte[0], salted, iterations);
      serverSignature = hash.hmac(kept.serverKey(), all);
      byte[] proof = ScramHash.xor(clientKey, hash.hmac(kept.storedKey(), all));
      return last + ",p=" + Base64.getEncoder().encodeToString(proof);
    }

    private static int iterations(Map<String, String> fields) throws SaslException {
      try {
        int iterations = Integer.parseInt(Scram.required(fields, "i"));
        if (iterations >= MIN_ITERATIONS && iterations <= MAX_ITERATIONS) {
          return iterations;
        }
      } catch (NumberFormatException e) {
        // reported below
      }
      throw new SaslException(
          "The server's SCRAM iteration count is invalid (must be from "
              + MIN_ITERATIONS
              + " to "
              + MAX_ITERATIONS
              + ")");
    }

    /** Verifies the server's signature, which proves that the server has the user's credential. */
    private String checked(String message) throws SaslException {
      if (!MessageDigest.isEqual(Scram.decoded(Scram.fields(message), "v"), serverSignature)) {
        throw new SaslException("The server's SCRAM signature is invalid");
      }
      return "";
    }

    @Override
    public boolean isComplete() {
      return said == Said.ALL;
    }
  }
}
