package io.castellan.server.kafka.zk.data;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The znode {@code /controller_epoch}, which stores the controller epoch as decimal text. Every
 * controller write checks its data version, which fences earlier controllers.
 */
public final class ControllerEpochZnode {
  public static final String PATH = "/controller_epoch";

  /** The controller epoch before the first controller is elected. */
  public static final int INITIAL = 0;

  private ControllerEpochZnode() {}

  public static byte[] encode(int epoch) {
    return Integer.toString(epoch).getBytes(StandardCharsets.UTF_8);
  }

  public static int decode(byte @Nullable [] data) {
    String text = data == null ? "" : new String(data, StandardCharsets.UTF_8);
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw new MalformedKafkaZnodeException(PATH, text + "; expected: a number");
    }
  }
}
