package io.castellan.server.config;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * How the clients of one listener are secured, and prove who they are.
 *
 * @param tls null for plain connections
 * @param subjectNames rules that turn the subject of a certificate into a name
 * @param sasl null where nobody is asked who he is
 */
public record ListenerSecurity(
    @Nullable TlsSettings tls, String subjectNames, @Nullable Sasl sasl) {

  /**
   * SASL on a listener.
   *
   * @param mechanisms what clients may choose from
   * @param ofBrokers by which other brokers prove who they are, if they come here
   * @param jaas what {@code sasl.jaas.config} says, by mechanism; secret
   * @param kerberosService the first part of the brokers' Kerberos principals; empty where none is
   *     given
   * @param kerberosNames rules that turn a Kerberos principal into a name
   * @param maxSessionMs how long a proof holds ({@code connections.max.reauth.ms}), by mechanism; 0
   *     for as long as what proved it
   * @param failureDelayMs how long who has failed waits for the answer
   * @param maxTokenBytes the longest message of a mechanism
   */
  public record Sasl(
      List<String> mechanisms,
      String ofBrokers,
      Map<String, String> jaas,
      String kerberosService,
      String kerberosNames,
      Map<String, Long> maxSessionMs,
      int failureDelayMs,
      int maxTokenBytes) {
    /** Everything but the secrets. */
    @Override
    public String toString() {
      return "Sasl" + mechanisms;
    }
  }

  /**
   * What the settings say of a listener.
   *
   * @param protocol its security protocol
   * @throws ConfigException in one line that names the key
   */
  static ListenerSecurity of(Settings settings, String listener, String protocol) {
    ListenerKeys keys = new ListenerKeys(settings, listener);
    TlsSettings tls = protocol.endsWith("SSL") ? KafkaTls.of(keys, protocol) : null;
    if (tls != null && !tls.keys().isGiven()) {
      throw new ConfigException(
          "listeners: " + listener + " speaks TLS (expected: ssl.keystore.location to be set)");
    }
    return new ListenerSecurity(
        tls,
        keys.textOrEmpty("ssl.principal.mapping.rules"),
        protocol.startsWith("SASL") ? sasl(keys) : null);
  }

  private static Sasl sasl(ListenerKeys keys) {
    List<String> mechanisms = keys.list("sasl.enabled.mechanisms");
    Map<String, String> jaas = new TreeMap<>();
    Map<String, Long> maxSessionMs = new TreeMap<>();
    for (String mechanism : mechanisms) {
      String own = keys.ofMechanism(mechanism, "sasl.jaas.config");
      if (own != null) {
        jaas.put(mechanism, own);
      }
      maxSessionMs.put(mechanism, Math.max(0, keys.number(mechanism, "connections.max.reauth.ms")));
      SaslValidators.refuseUnsupported(keys, mechanism);
    }
    return new Sasl(
        mechanisms,
        keys.textOrEmpty("sasl.mechanism.inter.broker.protocol"),
        Map.copyOf(jaas),
        keys.textOrEmpty("sasl.kerberos.service.name"),
        String.join(",", keys.list("sasl.kerberos.principal.to.local.rules")),
        Map.copyOf(maxSessionMs),
        (int) keys.number("connection.failed.authentication.delay.ms"),
        (int) keys.number("sasl.server.max.receive.size"));
  }
}
