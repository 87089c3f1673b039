package io.castellan.server.zk.auth;

import io.castellan.zk.protocol.data.Id;
import java.util.ArrayList;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * The {@code x509} scheme: the subject of the certificate that a client has shown when it
 * connected.
 *
 * @param superUser the subject that passes every check ({@code
 *     zookeeper.X509AuthenticationProvider.superUser}); empty for none
 */
public record X509Scheme(String superUser) implements AuthScheme {
  /** The scheme's name. */
  public static final String NAME = "x509";

  @Override
  public String name() {
    return NAME;
  }

  /** Credentials prove nothing here: only the certificate does, see {@link #identities}. */
  @Override
  public @Nullable List<Id> prove(byte @Nullable [] credentials, String ip) {
    return null;
  }

  /** The identities of who holds the certificate of this subject. */
  public List<Id> identities(X500Principal subject) {
    String name = subject.getName();
    List<Id> identities = new ArrayList<>(2);
    if (!superUser.isEmpty() && name.equals(superUser)) {
      identities.add(DigestScheme.SUPER);
    }
    identities.add(new Id(NAME, name));
    return identities;
  }

  /** Whether a text is a distinguished name. */
  @Override
  public boolean isValid(String id) {
    try {
      var unused = new X500Principal(id);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  @Override
  public boolean matches(String own, String granted) {
    return own.equals(granted) || (!superUser.isEmpty() && own.equals(superUser));
  }

  @Override
  public boolean isPersonal() {
    return true;
  }
}
