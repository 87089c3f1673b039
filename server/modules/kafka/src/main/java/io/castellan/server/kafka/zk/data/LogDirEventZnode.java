package io.castellan.server.kafka.zk.data;

import io.castellan.server.json.JsonFactories;
import org.jspecify.annotations.Nullable;

/**
 * The znodes {@code /log_dir_event_notification/log_dir_event_<n>}, through which a broker notifies
 * the controller of a log directory failure (KIP-112).
 */
public final class LogDirEventZnode {
  public static final String PARENT = "/log_dir_event_notification";

  /** The path prefix of the sequential znodes that report a log directory failure. */
  public static final String PREFIX = PARENT + "/log_dir_event_";

  private static final int FAILURE = 1;

  private LogDirEventZnode() {}

  public static byte[] encode(int brokerId) {
    return JsonFactories.writeObject(json -> {
      json.writeNumberField("version", 1);
      json.writeNumberField("broker", brokerId);
      json.writeNumberField("event", FAILURE);
    });
  }

  /** Parses a log directory failure notification and returns the ID of the broker that wrote it. */
  public static int decode(String path, byte @Nullable [] data) {
    return ZnodeJsonObject.parse(path, data).intValue("broker");
  }
}
