package io.castellan.server.zk.auth;

import io.castellan.server.config.ZooAuth;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The authentication schemes enabled on a server, by name. Immutable and thread-safe. */
public final class ZkAuthSchemeRegistry {
  /** The schemes that Apache ZooKeeper enables by default. */
  public static final ZkAuthSchemeRegistry DEFAULT =
      new ZkAuthSchemeRegistry(List.of(new IpAuthScheme(), DigestAuthScheme.DEFAULT));

  private final Map<String, ZkAuthScheme> byName = new LinkedHashMap<>();

  /** Creates a registry of the given schemes. If two have the same name, the later one wins. */
  public ZkAuthSchemeRegistry(Collection<? extends ZkAuthScheme> schemes) {
    schemes.forEach(scheme -> byName.put(scheme.name(), scheme));
  }

  /** Creates the schemes that the configuration enables. */
  public static ZkAuthSchemeRegistry of(ZooAuth auth) {
    List<ZkAuthScheme> schemes = new ArrayList<>(List.of(new IpAuthScheme()));
    if (auth.digest().enabled()) {
      schemes.add(new DigestAuthScheme(auth.digest().algorithm(), auth.digest().superDigest()));
    }
    if (auth.sasl().schemeServed()) {
      schemes.add(new SaslAuthScheme(auth.sasl().anyUser()));
    }
    if (auth.certificates().enabled()) {
      schemes.add(new X509AuthScheme(auth.certificates().superUser()));
    }
    if (auth.ensemble().enabled()) {
      schemes.add(new EnsembleAuthScheme(auth.ensemble().names()));
    }
    return new ZkAuthSchemeRegistry(schemes);
  }

  /** Returns the scheme with the given name, or null if it is not enabled. */
  public @Nullable ZkAuthScheme find(String name) {
    return byName.get(name);
  }

  /** Returns the comma-separated scheme names, for log messages. */
  @Override
  public String toString() {
    return String.join(",", byName.keySet());
  }
}
