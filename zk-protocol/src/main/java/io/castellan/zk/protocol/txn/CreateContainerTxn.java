package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The transaction that creates a container znode.
 *
 * @param path the final path, including any sequence number
 * @param acl the ACL, with {@code auth} entries resolved to identities
 * @param parentCversion the parent's stored cversion after the create, or -1 to increment it
 */
public record CreateContainerTxn(
    String path, byte @Nullable [] data, List<Acl> acl, int parentCversion) implements Txn {
  public static CreateContainerTxn read(JuteReader reader) {
    return new CreateContainerTxn(
        reader.readString("path"),
        reader.readBuffer("data"),
        Acl.readStoredList(reader),
        reader.readInt("parentCVersion"));
  }

  @Override
  public void write(JuteWriter writer) {
    writer.writeString(path);
    writer.writeBuffer(data);
    Acl.writeList(acl, writer);
    writer.writeInt(parentCversion);
  }
}
