package io.castellan.server.zk.auth;

import io.castellan.zk.protocol.data.Id;
import java.util.ArrayList;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * The {@code x509} scheme, whose id is the subject of the client's TLS certificate.
 *
 * @param superUser the subject that passes every permission check ({@code
 *     zookeeper.X509AuthenticationProvider.superUser}), or empty if there is none
 */
public record X509AuthScheme(String superUser) implements ZkAuthScheme {
  public static final String NAME = "x509";

  @Override
  public String name() {
    return NAME;
  }

  /** Always fails, because x509 ids come only from the TLS certificate; see {@link #identities}. */
  @Override
  public @Nullable List<Id> authenticate(byte @Nullable [] credentials, String ip) {
    return null;
  }

  /** Returns the ids of a client whose certificate has the given subject. */
  public List<Id> identities(X500Principal subject) {
    String name = subject.getName();
    List<Id> identities = new ArrayList<>(2);
    if (!superUser.isEmpty() && name.equals(superUser)) {
      identities.add(DigestAuthScheme.SUPER);
    }
    identities.add(new Id(NAME, name));
    return identities;
  }

  /** Returns whether the id is a valid distinguished name. */
  @Override
  public boolean isValid(String id) {
    try {
      var _ = new X500Principal(id);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  @Override
  public boolean matches(String clientId, String aclId) {
    return clientId.equals(aclId) || (!superUser.isEmpty() && clientId.equals(superUser));
  }

  @Override
  public boolean isAuthenticated() {
    return true;
  }
}
