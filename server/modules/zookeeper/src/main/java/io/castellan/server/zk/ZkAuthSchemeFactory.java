package io.castellan.server.zk;

import io.castellan.server.config.ZooAuth;
import io.castellan.server.zk.auth.DigestAuthScheme;
import io.castellan.server.zk.auth.EnsembleAuthScheme;
import io.castellan.server.zk.auth.IpAuthScheme;
import io.castellan.server.zk.auth.SaslAuthScheme;
import io.castellan.server.zk.auth.X509AuthScheme;
import io.castellan.server.zk.auth.ZkAuthScheme;
import io.castellan.server.zk.auth.ZkAuthSchemeRegistry;
import java.util.ArrayList;
import java.util.List;

/** Creates the authentication schemes that the configuration enables. */
final class ZkAuthSchemeFactory {
  private ZkAuthSchemeFactory() {}

  static ZkAuthSchemeRegistry of(ZooAuth auth) {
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
}
