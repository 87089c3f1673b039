package io.castellan.server.zk.request;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.EnumMap;
import java.util.Map;

/**
 * The empty body of an error response. Errors are frequent, so there is one shared instance per
 * error code.
 */
record ZkErrorResponseBody(KeeperError error) implements ZkResponseBody {
  private static final Map<KeeperError, ZkErrorResponseBody> BY_ERROR =
      new EnumMap<>(KeeperError.class);

  static {
    for (KeeperError error : KeeperError.values()) {
      BY_ERROR.put(error, new ZkErrorResponseBody(error));
    }
  }

  static ZkResponseBody of(KeeperError error) {
    return BY_ERROR.getOrDefault(error, new ZkErrorResponseBody(error));
  }

  @Override
  public void write(JuteWriter writer) {}
}
