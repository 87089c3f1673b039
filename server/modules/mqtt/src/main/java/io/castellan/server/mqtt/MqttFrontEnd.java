package io.castellan.server.mqtt;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.config.MqttConfig;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.QueueSettings;
import io.castellan.server.amqp.frontend.ClientProtocol;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.FrontEnd;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a node has once for MQTT. Thread-safe. */
public final class MqttFrontEnd implements FrontEnd {
  private static final Logger log = LoggerFactory.getLogger(MqttFrontEnd.class);

  final MqttConfig config;
  final MqttTopics topics;
  final MessageMapper mapper;
  final RetainedMessages retained;
  final SessionOwners owners;
  final SessionReaper reaper;

  /** Starts the front end of a broker that has joined its cluster. */
  public MqttFrontEnd(AmqpBroker broker) {
    config = broker.config().pluginKeys().mqtt();
    topics = new MqttTopics(config.sparkplug());
    mapper = new MessageMapper(config, topics, broker.clock());
    retained = new RetainedMessages(broker.definitions(), config.retains());
    owners = new SessionOwners(this, broker);
    reaper = new SessionReaper(owners, broker.call(CompletableFuture::completedFuture).join());
    reaper.start();
    broker
        .catalog()
        .listen((old, now) -> {
          if (now instanceof Binding binding) {
            checkNotation(binding);
          }
        });
    broker.definitions().all(Binding.class).forEach(this::checkNotation);
    if (config.retains()) {
      broker.setRetainedImport(new RetainedRestore(topics, broker.clock()));
    }
  }

  @Override
  public ClientProtocol accept(ClientSocket client) {
    return MqttConnection.accept(this, client);
  }

  /** Warns of a key that looks like a topic filter. It is valid in AMQP, so it is not refused. */
  private void checkNotation(Binding binding) {
    String key = binding.routingKey();
    if (binding.source().equals(config.exchange())
        && !binding.destination().startsWith(QueueSettings.SESSION_PREFIX)
        && (key.contains("/") ? MqttTopics.isFilter(key) : ("." + key + ".").contains(".+."))) {
      log.warn(
          "The binding key '{}' does not match the MQTT topics of that filter. To get those, bind with '{}' vhost={} exchange={} destination={}",
          key,
          topics.key(key),
          binding.vhost(),
          binding.source(),
          binding.destination());
    }
  }

  /** Throws 403 unless a user may read a topic or a filter. */
  void checkRead(BrokerWorker worker, VhostAccess access, String filter) {
    access.checkExchange(Right.READ, config.exchange());
    access.checkTopic(
        Right.READ, worker.topology().findExchange(access, config.exchange()), topics.key(filter));
  }
}
