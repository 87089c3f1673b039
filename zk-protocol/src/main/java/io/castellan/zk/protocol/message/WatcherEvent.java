package io.castellan.zk.protocol.message;

import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * A watch notification. It follows a {@link ReplyHeader} with {@link ReplyHeader#NOTIFICATION_XID}.
 *
 * @param type the code of an {@link io.castellan.zk.protocol.EventType}
 * @param state the code of a {@link io.castellan.zk.protocol.KeeperState}
 * @param path the path of the znode that triggered the watch
 */
public record WatcherEvent(int type, int state, String path) {
  public static WatcherEvent read(JuteReader reader) {
    return new WatcherEvent(
        reader.readInt("type"), reader.readInt("state"), reader.readString("path"));
  }

  public void write(JuteWriter writer) {
    writer.writeInt(type);
    writer.writeInt(state);
    writer.writeString(path);
  }
}
