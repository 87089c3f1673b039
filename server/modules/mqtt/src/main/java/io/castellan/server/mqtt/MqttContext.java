package io.castellan.server.mqtt;

import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.frontend.ClientChannel;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.netty.handler.codec.mqtt.MqttMessage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What the parts of a connection share, once it holds its session.
 *
 * @param onFailure closes the connection
 */
record MqttContext(
    MqttFrontEnd front,
    ClientChannel channel,
    ConnectRequest request,
    MqttSession session,
    SubscriptionSet subscriptions,
    Consumer<Throwable> onFailure) {
  ClientSocket client() {
    return channel.client;
  }

  void reply(MqttMessage packet) {
    if (client().isOpen()) {
      client().output.reply(packet);
    }
  }

  @Nullable Queue queue(int qos) {
    return client().broker.definitions().queue(session.id.vhost(), session.id.queueName(qos));
  }

  void checkRead(String filter) {
    front.checkRead(client().worker, channel.access, filter);
  }

  /** Runs an action once a persistent session's changes to its ledger are stored. */
  void save(Consumer<Qos2Ledger> change, Runnable then) {
    if (!session.isPersistent()) {
      then.run();
      return;
    }
    change.accept(session.ledger);
    session
        .writer
        .commit()
        .whenComplete((_, failure) -> {
          if (failure == null) {
            then.run();
          } else {
            onFailure.accept(failure);
          }
        });
  }
}
