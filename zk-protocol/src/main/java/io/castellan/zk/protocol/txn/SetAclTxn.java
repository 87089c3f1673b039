package io.castellan.zk.protocol.txn;

import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.List;

/**
 * The transaction that replaces a znode's ACL.
 *
 * @param acl the new ACL, with {@code auth} entries resolved to identities
 * @param version the new ACL version (aversion)
 */
public record SetAclTxn(String path, List<Acl> acl, int version) implements Txn {
  public static SetAclTxn read(JuteReader reader) {
    return new SetAclTxn(
        reader.readString("path"), Acl.readStoredList(reader), reader.readInt("version"));
  }

  @Override
  public void write(JuteWriter writer) {
    writer.writeString(path);
    Acl.writeList(acl, writer);
    writer.writeInt(version);
  }
}
