package io.castellan.server.zk.request;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.EnumMap;
import java.util.Map;

/**
 * The empty body of an error response. Errors are frequent, so there is one shared instance per
 * error code.
 */
record Failure(KeeperError error) implements ResponseBody {
  private static final Map<KeeperError, Failure> ALL = new EnumMap<>(KeeperError.class);

  static {
    for (KeeperError error : KeeperError.values()) {
      ALL.put(error, new Failure(error));
    }
  }

  static ResponseBody of(KeeperError error) {
    return ALL.getOrDefault(error, new Failure(error));
  }

  @Override
  public void write(JuteWriter writer) {}
}
