package io.castellan.server.zkclient;

import io.castellan.server.auth.GssapiSaslMechanism;
import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.KerberosClientLogin;
import io.castellan.server.auth.KerberosName;
import io.castellan.server.auth.PasswordSaslClientLogin;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/**
 * Finds this process's SASL login to ZooKeeper in the {@code Client} section of the JAAS file, as
 * Apache's client does.
 */
public final class ZkClientSaslLoginLoader {
  /**
   * The SASL service name. The client and the server both use it, together with the server name, to
   * compute the DIGEST-MD5 digest.
   */
  private static final String PROTOCOL = "zookeeper";

  private static final String SERVER_NAME = "zk-sasl-md5";

  private ZkClientSaslLoginLoader() {}

  /**
   * Returns this process's login, or null if none is configured.
   *
   * @throws ConfigException with a one-line message that names the file
   */
  public static @Nullable SaslClientLogin find() {
    JaasSection section = section();
    if (section == null) {
      return null;
    }
    return section.hasModule(GssapiSaslMechanism.LOGIN_MODULE)
        ? kerberos(section)
        : digestMd5(section);
  }

  /** Fails as {@link #find} would, but does not log in to Kerberos. */
  public static void check() {
    JaasSection section = section();
    if (section != null && section.hasModule(GssapiSaslMechanism.LOGIN_MODULE)) {
      section.checkKeytab();
    } else if (section != null) {
      digestMd5(section);
    }
  }

  private static @Nullable JaasSection section() {
    if (!Boolean.parseBoolean(System.getProperty("zookeeper.sasl.client", "true"))) {
      return null;
    }
    try {
      return JaasSection.read(
          System.getProperty("java.security.auth.login.config"),
          System.getProperty("zookeeper.sasl.clientconfig", "Client"));
    } catch (IOException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
  }

  private static SaslClientLogin digestMd5(JaasSection section) {
    String user = section.option("username");
    String password = section.option("password");
    if (user == null || password == null) {
      throw new ConfigException(
          "The JAAS section "
              + section
              + " cannot be used to log in to ZooKeeper. Set its username and password options");
    }
    return digestMd5(user, password);
  }

  /** Returns a DIGEST-MD5 login to ZooKeeper with the given credentials. */
  public static SaslClientLogin digestMd5(String user, String password) {
    return new PasswordSaslClientLogin("DIGEST-MD5", PROTOCOL, SERVER_NAME, user, password);
  }

  private static SaslClientLogin kerberos(JaasSection section) {
    String serverPrincipal = System.getProperty("zookeeper.server.principal");
    String service = System.getProperty("zookeeper.sasl.client.username", PROTOCOL);
    boolean canonical =
        Boolean.parseBoolean(
            System.getProperty("zookeeper.sasl.client.canonicalize.hostname", "true"));
    try {
      return new KerberosClientLogin(
          section,
          host ->
              serverPrincipal != null
                  ? KerberosName.parse(serverPrincipal)
                  : new KerberosName(service, canonical ? canonical(host) : host, ""));
    } catch (IOException e) {
      throw new ConfigException("java.security.auth.login.config: " + e.getMessage());
    }
  }

  private static String canonical(String host) {
    try {
      return InetAddress.getByName(host).getCanonicalHostName();
    } catch (UnknownHostException e) {
      return host;
    }
  }
}
