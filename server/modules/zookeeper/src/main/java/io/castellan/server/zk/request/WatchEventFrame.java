package io.castellan.server.zk.request;

import io.castellan.server.zk.tree.WatchEvent;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.KeeperState;
import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.ReplyHeader;

/** A watch notification to be sent to a client. */
record WatchEventFrame(WatchEvent event) implements ZkOutgoingFrame {
  @Override
  public boolean isEvent() {
    return true;
  }

  @Override
  public int retainedBytes() {
    return event.path().length();
  }

  @Override
  public void write(JuteWriter writer) {
    writer.writeInt(ReplyHeader.NOTIFICATION_XID);
    writer.writeLong(event.zxid());
    writer.writeInt(KeeperError.OK.code());
    writer.writeInt(event.type().code());
    writer.writeInt(KeeperState.SYNC_CONNECTED.code());
    writer.writeString(event.path());
  }
}
