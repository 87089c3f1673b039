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
public record ScramClientLogin(ScramHash hash, String user, String password)
    implements SaslClientLogin {
  private static final int NONCE_BYTES = 18;
  private static final int MIN_ITERATIONS = 4096;

  /**
   * The highest SCRAM iteration count that the client accepts. It limits how long a server can keep
   * the client's event loop busy with password hashing.
   */
  private static final int MAX_ITERATIONS = 1_000_000;

  private static final String GS2_HEADER = "n,,";

  @Override
  public String mechanism() {
    return hash.mechanism();
  }

  @Override
  public ClientExchange newExchange(String host) {
    byte[] nonce = new byte[NONCE_BYTES];
    new SecureRandom().nextBytes(nonce);
    return new Exchange(Base64.getEncoder().encodeToString(nonce));
  }

  /** Returns the SASL mechanism and user name, but never the password. */
  @Override
  public String toString() {
    return mechanism() + " as " + user;
  }

  private enum State {
    INITIAL,
    SENT_CLIENT_FIRST,
    SENT_CLIENT_FINAL,
    COMPLETE
  }

  private final class Exchange implements ClientExchange {
    private final String nonce;
    private State state = State.INITIAL;
    private byte[] serverSignature = {};

    Exchange(String nonce) {
      this.nonce = nonce;
    }

    private String clientFirstBare() {
      return "n=" + user.replace("=", "=3D").replace(",", "=2C") + ",r=" + nonce;
    }

    @Override
    public byte[] evaluateChallenge(byte[] challenge) throws SaslException {
      String message = new String(challenge, StandardCharsets.UTF_8);
      String response =
          switch (state) {
            case INITIAL -> advanceTo(State.SENT_CLIENT_FIRST, GS2_HEADER + clientFirstBare());
            case SENT_CLIENT_FIRST -> advanceTo(State.SENT_CLIENT_FINAL, clientFinal(message));
            case SENT_CLIENT_FINAL -> advanceTo(State.COMPLETE, verifyServerFinal(message));
            case COMPLETE -> throw new SaslException("The SASL exchange is already complete");
          };
      return response.getBytes(StandardCharsets.UTF_8);
    }

    private String advanceTo(State next, String message) {
      state = next;
      return message;
    }

    private String clientFinal(String message) throws SaslException {
      Map<String, String> fields = ScramSaslMechanism.parseFields(message);
      String combinedNonce = ScramSaslMechanism.requiredField(fields, "r");
      int iterations = iterations(fields);
      if (!combinedNonce.startsWith(nonce) || combinedNonce.equals(nonce)) {
        throw new SaslException("The server's SCRAM nonce does not extend the client's nonce");
      }
      byte[] salted =
          hash.saltedPassword(password, ScramSaslMechanism.base64Field(fields, "s"), iterations);
      String header =
          Base64.getEncoder().encodeToString(GS2_HEADER.getBytes(StandardCharsets.UTF_8));
      String finalWithoutProof = "c=" + header + ",r=" + combinedNonce;
      String authMessage = clientFirstBare() + "," + message + "," + finalWithoutProof;
      byte[] clientKey = hash.clientKey(salted);
      ScramCredential credential = hash.credential(new byte[0], salted, iterations);
      serverSignature = hash.hmac(credential.serverKey(), authMessage);
      byte[] proof = ScramHash.xor(clientKey, hash.hmac(credential.storedKey(), authMessage));
      return finalWithoutProof + ",p=" + Base64.getEncoder().encodeToString(proof);
    }

    private static int iterations(Map<String, String> fields) throws SaslException {
      try {
        int iterations = Integer.parseInt(ScramSaslMechanism.requiredField(fields, "i"));
        if (iterations >= MIN_ITERATIONS && iterations <= MAX_ITERATIONS) {
          return iterations;
        }
      } catch (NumberFormatException e) {
        // The iteration count is not a number. Fall through to the SaslException below.
      }
      throw new SaslException(
          "The server's SCRAM iteration count is invalid (must be from "
              + MIN_ITERATIONS
              + " to "
              + MAX_ITERATIONS
              + ")");
    }

    /** Verifies the server's signature, which proves that the server has the user's credential. */
    private String verifyServerFinal(String message) throws SaslException {
      if (!MessageDigest.isEqual(
          ScramSaslMechanism.base64Field(ScramSaslMechanism.parseFields(message), "v"),
          serverSignature)) {
        throw new SaslException("The server's SCRAM signature is invalid");
      }
      return "";
    }

    @Override
    public boolean isComplete() {
      return state == State.COMPLETE;
    }
  }
}
