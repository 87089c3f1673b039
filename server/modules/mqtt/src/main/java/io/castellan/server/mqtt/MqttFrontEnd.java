package io.castellan.server.mqtt;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.broker.VhostAccess;
import io.castellan.server.amqp.broker.VhostAccess.Right;
import io.castellan.server.amqp.config.MqttConfig;
import io.castellan.server.amqp.frontend.ClientProtocol;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.FrontEnd;
import java.util.concurrent.CompletableFuture;

/** What a node has once for MQTT. Thread-safe. */
public final class MqttFrontEnd implements FrontEnd {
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
  }

  @Override
  public ClientProtocol accept(ClientSocket client) {
    return MqttConnection.accept(this, client);
  }

  /** Throws 403 unless a user may read a topic or a filter. */
  void checkRead(BrokerWorker worker, VhostAccess access, String filter) {
    access.checkExchange(Right.READ, config.exchange());
    access.checkTopic(
        Right.READ, worker.topology().findExchange(access, config.exchange()), topics.key(filter));
  }
}
