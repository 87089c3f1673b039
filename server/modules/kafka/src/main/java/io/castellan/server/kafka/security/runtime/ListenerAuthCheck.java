package io.castellan.server.kafka.security.runtime;

import io.castellan.server.auth.JaasSection;
import io.castellan.server.auth.KerberosShortNamer;
import io.castellan.server.auth.ScramHash;
import io.castellan.server.auth.SslPrincipalMapper;
import io.castellan.server.auth.oauth.OAuthBearerClientLogin;
import io.castellan.server.auth.oauth.SignedOAuthBearerMechanism;
import io.castellan.server.auth.oauth.UnsecuredOAuthBearerMechanism;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.JwtValidationSettings;
import io.castellan.server.config.ListenerSecurity;
import io.castellan.server.config.OAuthLoginSettings;
import io.castellan.server.config.PerListenerConfigResolver;
import io.castellan.server.config.Settings;
import io.castellan.server.kafkaclient.KafkaSaslLoginFactory;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;

/**
 * Finds the errors in a listener's authentication for which {@link ListenerSecurityFactory} would
 * fail, without contacting a Kerberos KDC or an identity provider.
 */
public final class ListenerAuthCheck {
  private static final String GSSAPI = "GSSAPI";
  private static final String OAUTHBEARER = UnsecuredOAuthBearerMechanism.NAME;

  private ListenerAuthCheck() {}

  /** Checks a listener that this node binds. */
  public static void accepting(String listener, ListenerSecurity security) throws IOException {
    try {
      var _ = SslPrincipalMapper.parse(security.subjectNames());
    } catch (IllegalArgumentException e) {
      throw new ConfigException("Invalid ssl.principal.mapping.rules: " + e.getMessage());
    }
    ListenerSecurity.Sasl sasl = security.sasl();
    if (sasl == null) {
      return;
    }
    for (String mechanism : sasl.mechanisms()) {
      if (ScramHash.forMechanismName(mechanism) != null) {
        continue;
      }
      if (!List.of("PLAIN", GSSAPI, OAUTHBEARER).contains(mechanism)) {
        throw new ConfigException(
            "sasl.enabled.mechanisms contains the unsupported mechanism "
                + mechanism
                + ". Use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, GSSAPI or OAUTHBEARER");
      }
      JaasSection section = section(listener, mechanism, sasl);
      if (sasl.strimzi().validates(mechanism)) {
        ListenerSecurityFactory.strimziMechanism(listener, mechanism, sasl).close();
      } else if (mechanism.equals(GSSAPI)) {
        var _ =
            ListenerSecurityFactory.kerberosNameMapper(
                sasl.kerberosNames(), KerberosShortNamer.localRealm());
      } else if (mechanism.equals(OAUTHBEARER)) {
        checkValidator(sasl, section);
      }
    }
  }

  private static void checkValidator(ListenerSecurity.Sasl sasl, JaasSection section)
      throws IOException {
    JwtValidationSettings validation = sasl.jwtValidation();
    if (validation == null) {
      try {
        new UnsecuredOAuthBearerMechanism(section, InstantSource.system()).close();
      } catch (IllegalArgumentException e) {
        throw new ConfigException("Invalid sasl.jaas.config: " + e.getMessage());
      }
    } else if ("file".equalsIgnoreCase(validation.jwksUrl().getScheme())) {
      new SignedOAuthBearerMechanism(validation, section, InstantSource.system()).close();
    }
  }

  /** Checks the login with which this node connects to the same listener of other nodes. */
  public static void connecting(Settings config, String listener, ListenerSecurity security)
      throws IOException {
    ListenerSecurity.Sasl sasl = security.sasl();
    if (sasl == null) {
      return;
    }
    String mechanism = sasl.ofBrokers();
    if (!sasl.mechanisms().contains(mechanism)) {
      throw new ConfigException(
          "sasl.mechanism.inter.broker.protocol is %s, but must be one of sasl.enabled.mechanisms %s"
              .formatted(mechanism, sasl.mechanisms()));
    }
    JaasSection section = section(listener, mechanism, sasl);
    if (mechanism.equals(GSSAPI)) {
      KafkaSaslLoginFactory.serviceName(section, sasl.kerberosService());
    } else if (mechanism.equals(OAUTHBEARER)) {
      OAuthLoginSettings provider =
          OAuthLoginSettings.of(new PerListenerConfigResolver(config, listener));
      if (provider != null || sasl.jwtValidation() == null) {
        OAuthBearerClientLogin.create(provider, section, InstantSource.system());
      }
    }
  }

  private static JaasSection section(String listener, String mechanism, ListenerSecurity.Sasl sasl)
      throws IOException {
    JaasSection section;
    try {
      section = ListenerSecurityFactory.loadJaasSection(listener, mechanism, sasl);
    } catch (ConfigException e) {
      // Name the listener's own key, so that the error can be traced to its variable.
      String key = "listener.name.%s.%s.sasl.jaas.config".formatted(listener, mechanism);
      throw new ConfigException(
          String.valueOf(e.getMessage())
              .replace("Invalid sasl.jaas.config", "Invalid " + key.toLowerCase(Locale.ROOT)));
    }
    if (mechanism.equals(GSSAPI)) {
      section.checkKeytab();
    }
    return section;
  }
}
