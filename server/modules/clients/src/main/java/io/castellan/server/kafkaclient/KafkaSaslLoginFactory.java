package io.castellan.server.kafkaclient;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.KerberosClientLogin;
import io.castellan.server.auth.KerberosName;
import io.castellan.server.auth.PasswordSaslClientLogin;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.auth.ScramClientLogin;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.config.ConfigException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/** Creates the SASL logins with which a client authenticates to brokers. */
public final class KafkaSaslLoginFactory {
  private static final String GSSAPI = "GSSAPI";

  private KafkaSaslLoginFactory() {}

  /**
   * Creates a login for a mechanism.
   *
   * @param section the JAAS section with a username and password, or a keytab
   * @param kerberosService the Kerberos service name of the brokers, unless the section sets one
   * @return null if the section lacks a username or password
   * @throws ConfigException if the Kerberos service name is not set
   * @throws IOException if the keytab login fails
   */
  public static @Nullable SaslClientLogin create(
      String mechanism, JaasSection section, String kerberosService) throws IOException {
    if (mechanism.equals(GSSAPI)) {
      return kerberos(section, kerberosService);
    }
    String user = section.option("username");
    String password = section.option("password");
    if (user == null || password == null) {
      return null;
    }
    ScramHash hash = ScramHash.forMechanismName(mechanism);
    return hash == null
        ? new PasswordSaslClientLogin(mechanism, "kafka", "", user, password)
        : new ScramClientLogin(hash, user, password);
  }

  private static SaslClientLogin kerberos(JaasSection section, String kerberosService)
      throws IOException {
    String service = serviceName(section, kerberosService);
    return new KerberosClientLogin(
        section, host -> new KerberosName(service, resolveHostName(host), ""));
  }

  /**
   * Returns the Kerberos service name of the brokers.
   *
   * @throws ConfigException if neither the section nor {@code kerberosService} gives one
   */
  public static String serviceName(JaasSection section, String kerberosService) {
    String configured = section.option("serviceName");
    String service = configured == null ? kerberosService : configured;
    if (service.isEmpty()) {
      throw new ConfigException(
          "sasl.kerberos.service.name is not set. Set it to the first component of the brokers'"
              + " Kerberos principals, such as kafka");
    }
    return service;
  }

  /** Returns the host name for an address, because Kerberos principals use DNS names. */
  private static String resolveHostName(String host) {
    try {
      return InetAddress.getByName(host).getHostName();
    } catch (UnknownHostException e) {
      return host;
    }
  }
}
