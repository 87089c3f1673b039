package io.castellan.server.console.zookeeper;

import io.castellan.server.failure.OperationException;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * One entry of a znode's ACL, as the console shows it.
 *
 * @param id the id, in which the hash of a digest entry is masked
 * @param permissions some of the letters {@code cdrwa}
 */
public record AclEntry(String scheme, String id, String permissions) {
  private static final String DIGEST = "digest";
  private static final String LETTERS = "cdrwa";
  private static final List<Permission> PERMISSIONS =
      List.of(
          Permission.CREATE,
          Permission.DELETE,
          Permission.READ,
          Permission.WRITE,
          Permission.ADMIN);
  private static final int MAX_ENTRIES = 1_000;

  /**
   * Matches the separator between ACL entries: a line break, or a comma as in zkCli.sh. The comma
   * must follow the permission letters, because an X.509 id also contains commas.
   */
  private static final Pattern SEPARATOR = Pattern.compile("\\R|(?<=:[cdrwa]{1,5}),");

  /**
   * Matches the id of a digest ACL entry: a user name, a colon, and a Base64 hash at least as long
   * as a SHA-1 hash.
   */
  private static final Pattern DIGEST_ID = Pattern.compile("[^:]*:[A-Za-z0-9+/]{27,}={0,2}");

  static AclEntry of(Acl acl) {
    StringBuilder letters = new StringBuilder();
    for (int i = 0; i < LETTERS.length(); i++) {
      if (PERMISSIONS.get(i).isIn(acl.perms())) {
        letters.append(LETTERS.charAt(i));
      }
    }
    return new AclEntry(acl.id().scheme(), masked(acl.id()).id(), letters.toString());
  }

  private static Id masked(Id id) {
    String user = id.id().substring(0, Math.max(0, id.id().indexOf(':')));
    return id.scheme().equals(DIGEST) ? new Id(DIGEST, user + ":" + KafkaSecretMasker.MASK) : id;
  }

  /** Returns the entry in the format of zkCli.sh, {@code scheme:id:permissions}. */
  public String text() {
    return scheme + ":" + id + ":" + permissions;
  }

  /** Returns the permissions as words, such as {@code read, write}. */
  public String permissionNames() {
    return NumberAndTimeFormatter.list(
        permissions
            .chars()
            .mapToObj(letter -> PERMISSIONS.get(LETTERS.indexOf(letter)))
            .map(permission -> permission.name().toLowerCase(Locale.ROOT))
            .toList());
  }

  /**
   * Parses ZooKeeper ACL entries of the form {@code scheme:id:permissions}; see {@link #text}.
   * Error messages never include an entry, because it may contain a password.
   *
   * @param current the znode's existing ACL, which supplies the password hash for a digest entry
   *     whose hash is masked
   */
  static List<Acl> parse(List<String> texts, List<Acl> current) {
    List<Acl> acl = new ArrayList<>();
    List<String> entries =
        texts.stream()
            .flatMap(SEPARATOR::splitAsStream)
            .map(String::strip)
            .filter(entry -> !entry.isEmpty())
            .limit(MAX_ENTRIES + 1)
            .toList();
    if (entries.isEmpty() || entries.size() > MAX_ENTRIES) {
      throw OperationException.badRequest(
          "An ACL needs from 1 to " + MAX_ENTRIES + " entries, such as world:anyone:cdrwa.");
    }
    for (String entry : entries) {
      String subject = "ACL entry " + (acl.size() + 1);
      int first = entry.indexOf(':');
      int last = entry.lastIndexOf(':');
      String letters = entry.substring(last + 1);
      if (first < 1 || first == last || !letters.matches("[" + LETTERS + "]*")) {
        throw OperationException.badRequest(
            subject
                + " is not in the format scheme:id:permissions. The permissions are some of the"
                + " letters cdrwa.");
      }
      int perms =
          letters
              .chars()
              .map(c -> PERMISSIONS.get(LETTERS.indexOf(c)).bit())
              .reduce(0, (a, b) -> a | b);
      Id id = new Id(entry.substring(0, first), entry.substring(first + 1, last));
      acl.add(new Acl(perms, id.scheme().equals(DIGEST) ? withHash(subject, id, current) : id));
    }
    return acl;
  }

  private static Id withHash(String subject, Id id, List<Acl> current) {
    if (DIGEST_ID.matcher(id.id()).matches()) {
      return id;
    }
    if (!id.id().contains(KafkaSecretMasker.MASK)) {
      throw OperationException.badRequest(
          subject
              + " needs the Base64 hash of user:password, not the password. To name your own"
              + " ZooKeeper credentials, use auth::cdrwa.");
    }
    List<Id> candidates =
        current.stream().map(Acl::id).filter(known -> masked(known).equals(id)).distinct().toList();
    if (candidates.size() != 1) {
      throw OperationException.badRequest(
          subject
              + " has a masked hash, and the znode's ACL does not have exactly one hash for that"
              + " user. Enter the hash.");
    }
    return candidates.get(0);
  }
}
