package io.castellan.server.zk.request;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Id;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of evaluating one SASL token from a client.
 *
 * @param token the server's response token, or null if there is none
 * @param error the error after which the connection is closed, or OK
 * @param authenticatedIds the ids authenticated by this step
 */
public record SaslStepResult(
    byte @Nullable [] token, KeeperError error, List<Id> authenticatedIds) {
  /** Returns a result that continues the SASL exchange or completes it successfully. */
  public static SaslStepResult challenge(byte @Nullable [] token, List<Id> authenticatedIds) {
    return new SaslStepResult(token, KeeperError.OK, authenticatedIds);
  }

  /**
   * Returns the result of a failed SASL step. The server closes the connection after it has sent
   * the error.
   */
  public static SaslStepResult failed(KeeperError error) {
    return new SaslStepResult(null, error, List.of());
  }

  /**
   * Returns whether the SASL step failed, in which case the server closes the connection after
   * responding.
   */
  public boolean isFailure() {
    return error != KeeperError.OK;
  }
}
