package io.castellan.zk.protocol.data;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * An authenticated identity as returned by whoAmI; Apache ZooKeeper's {@code ClientInfo}.
 *
 * @param user the user name without secrets; for the {@code digest} scheme, the part before the
 *     colon
 */
public record ClientIdentity(String authScheme, String user) {
  /** The minimum serialized size of a client identity. */
  public static final int MIN_BYTES = 8;

  public static ClientIdentity read(JuteReader reader) {
    return new ClientIdentity(reader.readString("authScheme"), reader.readString("user"));
  }

  public void write(JuteWriter writer) {
    writer.writeString(authScheme);
    writer.writeString(user);
  }
}
