package io.castellan.server.zk.auth;

import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks and validates znode ACLs. Immutable and thread-safe.
 *
 * @param skipAcl whether all permission checks pass ({@code zookeeper.skipACL=yes})
 * @param schemes the authentication schemes that ACL entries may use
 */
public record ZkAclChecker(boolean skipAcl, ZkAuthSchemeRegistry schemes) {
  private static final String WORLD = "world";
  private static final String AUTH = "auth";

  /** Returns whether the ACL grants the permission to a client with the given identities. */
  public boolean allows(List<Acl> acl, Permission permission, List<Id> identities) {
    if (skipAcl || acl.isEmpty()) {
      return true;
    }
    for (int i = 0; i < acl.size(); i++) {
      Acl entry = acl.get(i);
      if (permission.isIn(entry.perms()) && matches(entry.id(), identities)) {
        return true;
      }
    }
    return isSuper(identities);
  }

  /**
   * Returns whether any identity has the {@code super} scheme. Only the scheme is compared, because
   * the id varies: an Apache ZooKeeper follower uses the certificate subject as the id of an X.509
   * super user. A client cannot claim this scheme, because no authentication provider is named
   * {@code super}.
   */
  private static boolean isSuper(List<Id> identities) {
    for (int i = 0; i < identities.size(); i++) {
      if (identities.get(i).scheme().equals(DigestAuthScheme.SUPER.scheme())) {
        return true;
      }
    }
    return false;
  }

  /**
   * The result of {@link #resolve}.
   *
   * @param error why the ACL is rejected, or {@link KeeperError#OK}
   * @param acl the ACL to store; empty if it is rejected
   * @param expansionBytes the approximate size of the entries that the {@code auth} scheme expanded
   *     to; it exceeds the caller's limit if the ACL was rejected as too large
   */
  public record ResolvedAcl(KeeperError error, List<Acl> acl, long expansionBytes) {
    private static final ResolvedAcl OPEN = new ResolvedAcl(KeeperError.OK, Acl.OPEN, 0);

    private static ResolvedAcl rejected(KeeperError error) {
      return new ResolvedAcl(error, List.of(), 0);
    }
  }

  /**
   * Validates a requested ACL and returns the one to store: duplicates are removed, then {@code
   * auth} is replaced by the authenticated identities of the connection.
   *
   * @param maxExpansionBytes how large the entries that replace {@code auth} may be in total
   */
  public ResolvedAcl resolve(List<Acl> requested, List<Id> identities, long maxExpansionBytes) {
    if (requested.size() == 1 && requested.get(0).equals(Acl.OPEN.get(0))) {
      return ResolvedAcl.OPEN;
    }
    if (hasNullInDuplicate(requested)) {
      return ResolvedAcl.rejected(KeeperError.MARSHALLING_ERROR);
    }
    List<Acl> resolved = new ArrayList<>();
    // Use a TreeSet because a client could choose entries whose hash codes collide in a HashSet.
    Set<Acl> seen = new TreeSet<>(Acl.ORDER);
    long expansionBytes = 0;
    for (Acl entry : requested) {
      if (!seen.add(entry)) {
        continue;
      }
      if (!entry.id().scheme().equals(AUTH)) {
        KeeperError error = validate(entry.id());
        if (error != KeeperError.OK) {
          return ResolvedAcl.rejected(error);
        }
        resolved.add(entry);
        continue;
      }
      List<Id> authenticated = identities.stream().filter(this::isAuthenticated).toList();
      if (authenticated.isEmpty()) {
        return ResolvedAcl.rejected(KeeperError.INVALID_ACL);
      }
      for (Id clientId : authenticated) {
        expansionBytes += Acl.MIN_BYTES + clientId.scheme().length() + clientId.id().length();
        resolved.add(new Acl(entry.perms(), clientId));
      }
      if (expansionBytes > maxExpansionBytes) {
        return new ResolvedAcl(KeeperError.INVALID_ACL, List.of(), expansionBytes);
      }
    }
    return resolved.isEmpty()
        ? ResolvedAcl.rejected(KeeperError.INVALID_ACL)
        : new ResolvedAcl(KeeperError.OK, List.copyOf(resolved), expansionBytes);
  }

  /**
   * Returns whether Apache ZooKeeper would reject this ACL with a marshalling error. Apache
   * ZooKeeper removes duplicate ACL entries before validating them. That step throws if it compares
   * an entry whose scheme or id is null with an earlier entry.
   */
  private static boolean hasNullInDuplicate(List<Acl> acl) {
    if (acl.size() < 2) {
      return false;
    }
    Map<Integer, Set<String>> schemesByPerms = new HashMap<>();
    for (Acl entry : acl) {
      Set<String> earlier =
          schemesByPerms.computeIfAbsent(entry.perms(), perms -> new HashSet<>(2));
      Id id = entry.id();
      if (JuteNullStringMarker.is(id.scheme()) && !earlier.isEmpty()) {
        return true;
      }
      if (!earlier.add(id.scheme()) && JuteNullStringMarker.is(id.id())) {
        return true;
      }
    }
    return false;
  }

  private boolean isAuthenticated(Id id) {
    ZkAuthScheme scheme = schemes.find(id.scheme());
    return scheme != null && scheme.isAuthenticated();
  }

  private KeeperError validate(Id id) {
    if (id.equals(Id.ANYONE)) {
      return KeeperError.OK;
    }
    ZkAuthScheme scheme = schemes.find(id.scheme());
    if (scheme == null) {
      boolean nullWorld = id.scheme().equals(WORLD) && JuteNullStringMarker.is(id.id());
      return nullWorld ? KeeperError.MARSHALLING_ERROR : KeeperError.INVALID_ACL;
    }
    if (JuteNullStringMarker.is(id.id())) {
      return scheme.nullIdError();
    }
    return scheme.isValid(id.id()) ? KeeperError.OK : KeeperError.INVALID_ACL;
  }

  private boolean matches(Id aclId, List<Id> identities) {
    if (aclId.scheme().equals(WORLD)) {
      return aclId.id().equals(Id.ANYONE.id());
    }
    ZkAuthScheme scheme = schemes.find(aclId.scheme());
    if (scheme == null) {
      return false;
    }
    for (int i = 0; i < identities.size(); i++) {
      Id clientId = identities.get(i);
      if (clientId.scheme().equals(aclId.scheme()) && scheme.matches(clientId.id(), aclId.id())) {
        return true;
      }
    }
    return false;
  }
}
