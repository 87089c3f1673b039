package io.castellan.server.kafkaclient;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.SaslClientLogin;
import io.castellan.server.auth.oauth.OAuthBearerClientLogin;
import io.castellan.server.auth.oauth.UnsecuredOAuthBearerMechanism;
import io.castellan.server.aws.MskIamLogin;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.OAuthLoginSettings;
import java.io.IOException;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * Creates the SASL login that a Kafka client config, such as a --command-config file, describes.
 */
public final class KafkaClientSaslLoginFactory {
  /** The JAAS section that Apache Kafka's clients use. */
  private static final String JAAS_SECTION = "KafkaClient";

  private KafkaClientSaslLoginFactory() {}

  /**
   * Creates the SASL login for a Kafka client config.
   *
   * @return null if the config does not use SASL
   * @throws ConfigException if the config is incomplete; the message names the key
   * @throws IOException if a file cannot be read or the login fails
   */
  public static @Nullable SaslClientLogin create(KafkaClientSecurityConfig security)
      throws IOException {
    SaslClientLogin login = createLazily(security);
    if (login != null) {
      login.logIn();
    }
    return login;
  }

  /** Like {@link #create}, but leaves it to the first connection to obtain an OAuth token. */
  public static @Nullable SaslClientLogin createLazily(KafkaClientSecurityConfig security)
      throws IOException {
    String mechanism = security.mechanism();
    if (mechanism == null) {
      return null;
    }
    if (security.awsIam()) {
      return MskIamLogin.create(mechanism, section(security.jaas()));
    }
    if (mechanism.equals(UnsecuredOAuthBearerMechanism.NAME)) {
      return oauthBearerLogin(security);
    }
    JaasSection section = section(security.jaas());
    if (mechanism.equals("GSSAPI")) {
      refuseOtherLogins(section);
    }
    SaslClientLogin login =
        KafkaSaslLoginFactory.create(mechanism, section, security.kerberosService());
    if (login == null) {
      throw new ConfigException("sasl.jaas.config must contain a username and a password");
    }
    return login;
  }

  /** Throws as {@link #create} does, but contacts no Kerberos KDC or identity provider. */
  public static void check(KafkaClientSecurityConfig security) throws IOException {
    if ("GSSAPI".equals(security.mechanism())) {
      JaasSection section = section(security.jaas());
      refuseOtherLogins(section);
      section.checkKeytab();
      KafkaSaslLoginFactory.serviceName(section, security.kerberosService());
    } else {
      createLazily(security);
    }
  }

  private static void refuseOtherLogins(JaasSection section) {
    if (section.hasModule("software.amazon.msk.auth.iam.IAMLoginModule")) {
      throw new ConfigException(
          "sasl.mechanism is GSSAPI, the default, but the login is AWS's. Set it to AWS_MSK_IAM");
    }
    if (section.modules().stream()
        .allMatch(module -> module.className().matches(".*\\.(Plain|Scram)LoginModule"))) {
      throw new ConfigException(
          "sasl.mechanism is GSSAPI, the default, but the login has a password. Set it to SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN");
    }
  }

  private static SaslClientLogin oauthBearerLogin(KafkaClientSecurityConfig security)
      throws IOException {
    SaslClientLogin login =
        OAuthBearerClientLogin.create(
            security.oauthLogin(), section(security.jaas()), InstantSource.system());
    if (login == null) {
      throw new ConfigException(
          "OAUTHBEARER has no source of tokens. Set " + OAuthLoginSettings.REQUIRED_KEYS);
    }
    return login;
  }

  private static JaasSection section(@Nullable String inline) throws IOException {
    if (inline != null) {
      try {
        return JaasSection.parse(JAAS_SECTION, inline);
      } catch (IllegalArgumentException e) {
        throw new ConfigException("sasl.jaas.config: " + e.getMessage());
      }
    }
    String file = System.getProperty("java.security.auth.login.config");
    JaasSection section = JaasSection.read(file, JAAS_SECTION);
    if (section == null) {
      throw new ConfigException(
          "sasl.jaas.config is not set. Set it in the --command-config file, or provide a"
              + " KafkaClient section with -Djava.security.auth.login.config");
    }
    return section;
  }
}
