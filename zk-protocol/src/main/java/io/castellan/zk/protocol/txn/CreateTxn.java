package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The transaction that creates a persistent or ephemeral znode, for both create and create2.
 *
 * @param path the final path, including any sequence number
 * @param acl the ACL, with {@code auth} entries resolved to identities
 * @param ephemeral whether the znode is owned by the transaction's session
 * @param parentCversion the parent's stored cversion after the create, or {@link #ONE_MORE}
 */
public record CreateTxn(
    String path, byte @Nullable [] data, List<Acl> acl, boolean ephemeral, int parentCversion)
    implements Txn {
  /** The {@code parentCversion} value that means "increment the parent's current cversion". */
  public static final int ONE_MORE = -1;

  /**
   * Reads the body of a create transaction. A body written before ZooKeeper 3.4 has no parent
   * cversion.
   */
  public static CreateTxn read(JuteReader reader) {
    return new CreateTxn(
        reader.readString("path"),
        reader.readBuffer("data"),
        Acl.readStoredList(reader),
        reader.readBoolean("ephemeral"),
        reader.remaining() >= Integer.BYTES ? reader.readInt("parentCVersion") : ONE_MORE);
  }

  @Override
  public void write(JuteWriter writer) {
    writer.writeString(path);
    writer.writeBuffer(data);
    Acl.writeList(acl, writer);
    writer.writeBoolean(ephemeral);
    writer.writeInt(parentCversion);
  }
}
