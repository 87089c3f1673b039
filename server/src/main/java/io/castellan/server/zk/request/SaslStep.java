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
 * @param proved the ids authenticated by this step
 */
public record SaslStep(byte @Nullable [] token, KeeperError error, List<Id> proved) {
  /** Returns a result that continues or successfully completes the exchange. */
  public static SaslStep answered(byte @Nullable [] token, List<Id> proved) {
    return new SaslStep(token, KeeperError.OK, proved);
  }

  /** Returns a failure, after which the connection is closed. */
  public static SaslStep failed(KeeperError error) {
    return new SaslStep(null, error, List.of());
  }

  /** Returns whether the connection is closed after the response. */
  public boolean isOver() {
    return error != KeeperError.OK;
  }
}
