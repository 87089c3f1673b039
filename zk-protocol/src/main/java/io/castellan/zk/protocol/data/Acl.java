package io.castellan.zk.protocol.data;

import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.jute.JuteWriter;
import java.util.Comparator;
import java.util.List;

/**
 * One entry of a znode's ACL.
 *
 * @param perms a bit mask of {@link Permission} values
 * @param id the identity that the permissions are granted to
 */
public record Acl(int perms, Id id) {
  /** The minimum serialized size of an ACL entry. */
  public static final int MIN_BYTES = 4 + Id.MIN_BYTES;

  /** The ACL that grants all permissions to everyone. */
  public static final List<Acl> OPEN = List.of(new Acl(Permission.ALL, Id.ANYONE));

  /** The ACL that grants read permission to everyone. */
  public static final List<Acl> READ_ONLY = List.of(new Acl(Permission.READ.bit(), Id.ANYONE));

  /** The ACL that grants all permissions to the znode's creator. */
  public static final List<Acl> CREATOR_ALL = List.of(new Acl(Permission.ALL, Id.AUTH));

  /** Orders ACL entries so that two entries compare as equal only if {@link #equals} is true. */
  public static final Comparator<Acl> ORDER = Acl::compare;

  public static Acl read(JuteReader reader) {
    return new Acl(reader.readInt("perms"), Id.read(reader));
  }

  /**
   * Reads the ACL of a request or response. A null list is read as an empty list, which is
   * equivalent.
   */
  public static List<Acl> readList(JuteReader reader) {
    return reader.readList("acl", MIN_BYTES, Acl::read);
  }

  /**
   * Reads the ACL of a transaction. A null list is read as {@link #OPEN}, which is how Apache
   * ZooKeeper applies it.
   */
  public static List<Acl> readStoredList(JuteReader reader) {
    List<Acl> acl = reader.readNullableList("acl", MIN_BYTES, Acl::read);
    return acl == null ? OPEN : acl;
  }

  public static void writeList(List<Acl> acl, JuteWriter writer) {
    writer.writeList(acl, Acl::write);
  }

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
