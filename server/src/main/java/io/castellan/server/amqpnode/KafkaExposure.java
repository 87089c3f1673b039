package io.castellan.server.amqpnode;

import io.castellan.server.config.AuthorizerSettings;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ListenerSecurity;
import io.castellan.server.config.TlsSettings.ClientCertificates;
import io.castellan.server.config.kraft.KraftConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What an open Kafka cluster gives away of AMQP. It cannot tell a broker from a client that acts as
 * one.
 */
public final class KafkaExposure {
  private static final Logger log = LoggerFactory.getLogger(KafkaExposure.class);

  private KafkaExposure() {}

  /** Logs one warning, unless the config closes every way in. */
  public static void warn(BrokerConfig broker, @Nullable KraftConfig kraft) {
    List<String> exposures = new ArrayList<>();
    List<String> remedies = new ArrayList<>();
    Map<String, ListenerSecurity> listeners = new TreeMap<>();
    String interBroker = broker.listeners().interBroker();
    listeners.put(interBroker, broker.listeners().security(interBroker));
    if (kraft != null) {
      listeners.putAll(kraft.node().listeners().security());
    }
    listeners.values().removeIf(KafkaExposure::authenticates);
    if (!listeners.isEmpty()) {
      remedies.add(
          "require SASL or client certificates on " + String.join(" and ", listeners.keySet()));
    }
    AuthorizerSettings acls = broker.authorizer();
    if (acls == null || acls.allowsWithoutRules()) {
      exposures.add(
          "Kafka clients can read, write and delete streams, and every vhost can read Kafka's topics");
      remedies.add(
          acls == null
              ? "set authorizer.class.name, with the brokers in super.users and ACLs for the users of streams"
              : "set allow.everyone.if.no.acl.found=false");
    }
    if (acls != null && acls.superUsers().contains("User:ANONYMOUS")) {
      remedies.add("remove User:ANONYMOUS from super.users");
    }
    if (!remedies.isEmpty()) {
      exposures.add(
          "a client that poses as a broker can read and change all queues, users and password hashes in the __amqp_* topics");
    }
    if (kraft == null && !broker.zooKeeper().setsAcls()) {
      exposures.add("ZooKeeper clients can change Kafka's ACLs and destroy queues");
      remedies.add("log the brokers in to ZooKeeper and set zookeeper.set.acl=true");
    }
    if (!remedies.isEmpty()) {
      log.warn(
          "AMQP's permissions can be bypassed through Kafka: {}. To close this, {} (docs/reference/streams.md#securing-kafka-beside-amqp)",
          String.join("; ", exposures),
          String.join("; ", remedies));
    }
  }

  private static boolean authenticates(ListenerSecurity listener) {
    return listener.sasl() != null
        || (listener.tls() != null
            && listener.tls().clientCertificates() == ClientCertificates.NEEDED);
  }
}
