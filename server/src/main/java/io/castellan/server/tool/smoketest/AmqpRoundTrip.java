package io.castellan.server.tool.smoketest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.BasicProperties;
import io.castellan.amqp.protocol.ConfirmMethod;
import io.castellan.amqp.protocol.Content;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.server.amqp.client.AmqpEndpoint;
import io.castellan.server.amqp.client.AmqpLink;
import io.castellan.server.amqp.client.Subscription;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.config.HostPort;
import io.castellan.server.net.NettyTransport;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** Uses a durable queue, which needs the replicated logs. It expires if the connection fails. */
final class AmqpRoundTrip implements RoundTrip {
  private static final int MAX_BYTES = 1 << 20;
  private static final int EXPIRY_MS = 60_000;

  private final NettyTransport transport;
  private final AmqpEndpoint server;
  private final String vhost;
  private final QueueListener listener;

  AmqpRoundTrip(NettyTransport transport, String uri, String vhost, Map<String, String> profile) {
    this.listener = QueueListener.parse("amqp", uri, 5672, 5671, profile);
    HostPort address = listener.address();
    this.server =
        new AmqpEndpoint("the server", address, listener.tls(), address.host(), 0, TIMEOUT_MS);
    this.transport = transport;
    this.vhost = vhost;
  }

  @Override
  public String run(String name) throws IOException {
    try (AmqpLink link =
        AmqpLink.connect(transport, server, MAX_BYTES, new MemoryPool(MAX_BYTES))) {
      link.logIn(
          List.of("PLAIN", "AMQPLAIN", "EXTERNAL"),
          listener.user(),
          listener.password(),
          vhost,
          FieldTable.EMPTY);
      FieldTable arguments = FieldTable.EMPTY.with("x-expires", FieldValue.of(EXPIRY_MS));
      link.call(
          new QueueMethod.Declare(name, false, true, false, false, false, arguments),
          QueueMethod.DeclareOk.class);
      link.call(new ConfirmMethod.Select(false), ConfirmMethod.SelectOk.class);
      link.publish(
          new BasicMethod.Publish("", name, true, false),
          new Content(BasicProperties.EMPTY.toBytes(), name.getBytes(UTF_8)));
      var confirm = link.poll(TIMEOUT_MS);
      if (confirm == null || !(confirm.method() instanceof BasicMethod.Ack)) {
        throw new IOException(
            link.isBlocked() ? "An alarm blocks publishers." : "The message was not confirmed.");
      }
      var subscription = new Subscription(link, name, 1, true, FieldTable.EMPTY);
      Subscription.Delivery delivery = subscription.poll(TIMEOUT_MS);
      subscription.finish();
      link.call(new QueueMethod.Delete(name, false, false, false), QueueMethod.DeleteOk.class);
      RoundTrip.requireMessage(name, delivery == null ? null : delivery.content().body());
    }
    return "published and consumed a message";
  }
}
