package io.castellan.zk.protocol.data;

import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.Comparator;
import java.util.List;

/**
 * One entry of an access control list.
 *
 * @param perms bits of {@link Permission}
 * @param id whom they are granted to
 */
public record Acl(int perms, Id id) {
  /** The least number of bytes that an entry takes. */
  public static final int MIN_BYTES = 4 + Id.MIN_BYTES;

  /** Everyone may do everything. */
  public static final List<Acl> OPEN = List.of(new Acl(Permission.ALL, Id.ANYONE));

  /** Everyone may read. */
  public static final List<Acl> READ_ONLY = List.of(new Acl(Permission.READ.bit(), Id.ANYONE));

  /** Whoever creates the node may do everything. */
  public static final List<Acl> CREATOR_ALL = List.of(new Acl(Permission.ALL, Id.AUTH));

  /** A total order that is consistent with {@link #equals}. */
  public static final Comparator<Acl> ORDER = Acl::compare;

  /** Reads an entry. */
  public static Acl read(JuteReader reader) {
    return new Acl(reader.readInt("perms"), Id.read(reader));
  }

  /** Reads a list; a null one reads as empty, which means the same. */
  public static List<Acl> readList(JuteReader reader) {
    return reader.readList("acl", MIN_BYTES, Acl::read);
  }

  /** Reads the list of a transaction; Apache ZooKeeper applies a null one as {@link #OPEN}. */
  public static List<Acl> readStoredList(JuteReader reader) {
    List<Acl> acl = reader.readNullableList("acl", MIN_BYTES, Acl::read);
    return acl == null ? OPEN : acl;
  }

  /** Writes a list. */
  public static void writeList(List<Acl> acl, JuteWriter writer) {
    writer.writeList(acl, Acl::write);
  }

  /** Writes this entry. */
  public void write(JuteWriter writer) {
    writer.writeInt(perms);
    id.write(writer);
  }

  private static int compare(Acl a, Acl b) {
    int order = Integer.compare(a.perms, b.perms);
    order = order != 0 ? order : a.id.scheme().compareTo(b.id.scheme());
    return order != 0 ? order : a.id.id().compareTo(b.id.id());
  }
}
