package io.castellan.compat.amqp;

import static io.castellan.compat.amqp.Messages.text;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import io.castellan.testing.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.springframework.amqp.core.BindingBuilder;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageListener;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.core.QueueBuilder;
import org.springframework.amqp.core.TopicExchange;
import org.springframework.amqp.rabbit.AsyncRabbitTemplate;
import org.springframework.amqp.rabbit.config.RetryInterceptorBuilder;
import org.springframework.amqp.rabbit.connection.CachingConnectionFactory;
import org.springframework.amqp.rabbit.connection.CorrelationData;
import org.springframework.amqp.rabbit.core.RabbitAdmin;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.DirectMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.adapter.MessageListenerAdapter;
import org.springframework.amqp.rabbit.retry.RejectAndDontRequeueRecoverer;
import org.springframework.context.support.GenericApplicationContext;

/** Runs Spring AMQP's admin, template and listener containers in an application context. */
class SpringAmqpTest {
  private final GenericApplicationContext context = new GenericApplicationContext();
  private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
  private CachingConnectionFactory connections;
  private RabbitAdmin admin;
  private RabbitTemplate template;

  @BeforeEach
  void connect(Vhost vhost) {
    connections = new CachingConnectionFactory(vhost.factory());
    admin = new RabbitAdmin(connections);
    template = new RabbitTemplate(connections);
    template.setReplyTimeout(AmqpNode.TIMEOUT_MS);
    beans(connections, admin, template);
  }

  @AfterEach
  void close() {
    context.close();
  }

  @OnBothServers
  void adminDeclaresTheBeansAndInspectsQueues() {
    Queue queue = QueueBuilder.durable("orders").quorum().deliveryLimit(5).build();
    TopicExchange exchange = new TopicExchange("events");
    beans(queue, exchange, BindingBuilder.bind(queue).to(exchange).with("order.*"));
    context.refresh();

    template.convertAndSend("events", "order.created", "1");
    assertEquals("1", template.receiveAndConvert("orders", AmqpNode.TIMEOUT_MS));
    template.convertAndSend("events", "order.paid", "2");

    Await.until(
        "the message to be counted",
        Duration.ofSeconds(30),
        () -> requireNonNull(admin.getQueueInfo("orders")).getMessageCount() == 1);
    assertEquals(1, admin.purgeQueue("orders"));
    assertTrue(admin.deleteQueue("orders"));
    assertNull(admin.getQueueInfo("orders"));
  }

  @OnBothServers
  void containerRedeclaresADeletedQueue(Vhost vhost) throws Exception {
    beans(QueueBuilder.nonDurable("q").autoDelete().build());
    listen(new SimpleMessageListenerContainer(connections), "q", this::record);
    context.refresh();
    template.convertAndSend("q", "before");
    assertEquals("before", next());

    vhost.channel().queueDelete("q");

    Await.until(
        "the consumer to return",
        Duration.ofSeconds(30),
        () -> requireNonNull(admin.getQueueInfo("q")).getConsumerCount() == 1);
    template.convertAndSend("q", "after");
    assertEquals("after", next());
  }

  @OnBothServers
  void templatesCallAListenerWithDirectReplyTo() throws Exception {
    MessageListenerAdapter doubler =
        new MessageListenerAdapter(new Doubler()) {
          @Override
          public void onMessage(Message request, @Nullable Channel channel) throws Exception {
            received.add(String.valueOf(request.getMessageProperties().getReplyTo()));
            super.onMessage(request, channel);
          }
        };
    AsyncRabbitTemplate async = new AsyncRabbitTemplate(template);
    beans(new Queue("rpc"), async);
    listen(new DirectMessageListenerContainer(connections), "rpc", doubler);
    context.refresh();

    assertEquals("abab", template.convertSendAndReceive("rpc", "ab"));
    assertEquals(
        "cc",
        async.convertSendAndReceive("rpc", "c").get(AmqpNode.TIMEOUT_MS, TimeUnit.MILLISECONDS));

    assertTrue(next().startsWith("amq.rabbitmq.reply-to."));
  }

  @OnBothServers
  void confirmsAndReturnsAreCorrelated() throws Exception {
    connections.setPublisherConfirmType(CachingConnectionFactory.ConfirmType.CORRELATED);
    connections.setPublisherReturns(true);
    template.setMandatory(true);
    beans(
        QueueBuilder.durable("q")
            .maxLength(1)
            .overflow(QueueBuilder.Overflow.rejectPublish)
            .build());
    context.refresh();

    assertEquals("ack", outcome("", "q"));
    assertEquals("nack", outcome("", "q"));
    assertEquals("ack NO_ROUTE", outcome("", "missing"));
    assertEquals("nack", outcome("missing", ""));
  }

  @OnBothServers
  void failedListenerRollsBackWhatItSent() throws Exception {
    template.setChannelTransacted(true);
    beans(new Queue("in"), new Queue("out"));
    SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(connections);
    container.setChannelTransacted(true);
    listen(
        container,
        "in",
        message -> {
          boolean again = Boolean.TRUE.equals(message.getMessageProperties().isRedelivered());
          template.convertAndSend("out", again ? "second attempt" : "first attempt");
          if (!again) {
            throw new IllegalStateException("The first attempt fails");
          }
        });
    context.refresh();

    template.convertAndSend("in", "1");

    assertEquals("second attempt", template.receiveAndConvert("out", AmqpNode.TIMEOUT_MS));
    container.stop();
    assertNull(template.receive("in"));
    assertNull(template.receive("out"));
  }

  @OnBothServers
  void exhaustedRetriesEndInTheDeadLetterQueue() {
    Queue queue =
        QueueBuilder.durable("q")
            .quorum()
            .deadLetterExchange("")
            .deadLetterRoutingKey("dead")
            .build();
    beans(queue, new Queue("dead"));
    SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(connections);
    container.setAdviceChain(
        RetryInterceptorBuilder.stateless()
            .maxRetries(2)
            .backOffOptions(1, 1, 1)
            .recoverer(new RejectAndDontRequeueRecoverer())
            .build());
    listen(
        container,
        "q",
        message -> {
          record(message);
          throw new IllegalStateException("Every attempt fails");
        });
    context.refresh();

    template.convertAndSend("q", "poison");

    Message dead = requireNonNull(template.receive("dead", AmqpNode.TIMEOUT_MS));
    Map<String, ?> death = requireNonNull(dead.getMessageProperties().getXDeathHeader()).get(0);
    assertEquals("rejected 1", death.get("reason") + " " + death.get("count"));
    assertEquals(List.of("poison", "poison", "poison"), List.copyOf(received));
  }

  /** A listener that Spring calls by reflection. */
  public static final class Doubler {
    public String handleMessage(String request) {
      return request + request;
    }
  }

  @SuppressWarnings("unchecked")
  private void beans(Object... beans) {
    for (Object bean : beans) {
      String name = "bean" + context.getBeanDefinitionCount();
      context.registerBean(name, (Class<Object>) bean.getClass(), () -> bean);
    }
  }

  private void listen(
      AbstractMessageListenerContainer container, String queue, MessageListener listener) {
    container.setQueueNames(queue);
    container.setMessageListener(listener);
    if (container instanceof SimpleMessageListenerContainer simple) {
      simple.setReceiveTimeout(50); // How long it takes to notice a stop.
    }
    beans(container);
  }

  private void record(Message message) {
    received.add(text(message.getBody()));
  }

  private String next() throws InterruptedException {
    return requireNonNull(received.poll(AmqpNode.TIMEOUT_MS, TimeUnit.MILLISECONDS));
  }

  private String outcome(String exchange, String key) throws Exception {
    CorrelationData sent = new CorrelationData();
    template.convertAndSend(exchange, key, "body", sent);
    boolean ack = sent.getFuture().get(AmqpNode.TIMEOUT_MS, TimeUnit.MILLISECONDS).ack();
    return (ack ? "ack" : "nack")
        + (sent.getReturned() == null ? "" : " " + sent.getReturned().getReplyText());
  }
}
