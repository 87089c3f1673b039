package io.castellan.compat.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.springframework.messaging.Message;
import org.springframework.messaging.simp.SimpMessagingTemplate;
import org.springframework.messaging.simp.stomp.StompBrokerRelayMessageHandler;
import org.springframework.messaging.simp.stomp.StompCommand;
import org.springframework.messaging.simp.stomp.StompHeaderAccessor;
import org.springframework.messaging.support.ExecutorSubscribableChannel;
import org.springframework.messaging.support.MessageBuilder;

/** Runs Spring's STOMP broker relay. The test takes the place of the browsers' WebSockets. */
class SpringBrokerRelayTest {
  private final ExecutorSubscribableChannel fromBrowsers = new ExecutorSubscribableChannel();
  private final ExecutorSubscribableChannel fromApplication = new ExecutorSubscribableChannel();
  private final Map<String, BlockingQueue<Message<?>>> inboxes = new ConcurrentHashMap<>();
  private StompBrokerRelayMessageHandler relay;

  @BeforeEach
  void start(Vhost vhost) {
    ExecutorSubscribableChannel toBrowsers = new ExecutorSubscribableChannel();
    toBrowsers.subscribe(message ->
        inbox(requireNonNull(StompHeaderAccessor.wrap(message).getSessionId())).add(message));
    relay =
        new StompBrokerRelayMessageHandler(
            fromBrowsers, toBrowsers, fromApplication, List.of("/topic", "/queue"));
    relay.setRelayHost("127.0.0.1");
    relay.setRelayPort(vhost.node().port(ProtocolPlugin.STOMP));
    relay.setVirtualHost(vhost.name());
    relay.setApplicationEventPublisher(event -> {});
    relay.start();
    Await.strictly("the relay's own connection", relay::isBrokerAvailable);
  }

  @AfterEach
  void stop() {
    relay.stop();
  }

  @OnBothServers
  void relaysBetweenTheApplicationAndBrowsers(Vhost vhost) throws Exception {
    List<String> browsers = List.of("ann", "bob");
    for (String browser : browsers) {
      send(browser, StompCommand.CONNECT, Map.of("accept-version", "1.1,1.2"));
      expect(browser, StompCommand.CONNECTED);
      send(
          browser,
          StompCommand.SUBSCRIBE,
          Map.of("id", "0", "destination", "/topic/chat.*", "receipt", "1"));
      expect(browser, StompCommand.RECEIPT);
    }
    SimpMessagingTemplate application = new SimpMessagingTemplate(fromApplication);
    application.convertAndSend("/topic/chat.all", "welcome".getBytes(UTF_8));
    for (String browser : browsers) {
      assertEquals("welcome", expect(browser, StompCommand.MESSAGE));
    }
    application.convertAndSend("/queue/private-userann", "hello".getBytes(UTF_8));
    send("ann", StompCommand.SUBSCRIBE, Map.of("id", "1", "destination", "/queue/private-userann"));
    assertEquals("hello", expect("ann", StompCommand.MESSAGE));
    send("bob", StompCommand.SEND, Map.of("destination", "/topic/chat.bob"));
    for (String browser : browsers) {
      assertEquals("", expect(browser, StompCommand.MESSAGE));
    }
    send("ann", StompCommand.DISCONNECT, Map.of("receipt", "2"));
    expect("ann", StompCommand.RECEIPT);
    send("bob", StompCommand.SUBSCRIBE, Map.of("id", "1", "destination", "/topic/chat/all"));
    assertEquals(
        "'/chat/all' is not a valid topic destination\n", expect("bob", StompCommand.ERROR));
    send("bob", StompCommand.DISCONNECT, Map.of());
    Await.eventually(() ->
        assertEquals(
            "[{\"name\":\"private-userann\"}]",
            vhost.node().http("GET", "queues/" + vhost.name() + "?columns=name", "").body()));
    assertTrue(relay.isBrokerAvailable());
  }

  private BlockingQueue<Message<?>> inbox(String browser) {
    return inboxes.computeIfAbsent(browser, _ -> new LinkedBlockingQueue<>());
  }

  private void send(String browser, StompCommand command, Map<String, String> headers) {
    Map<String, List<String>> lists = new HashMap<>();
    headers.forEach((name, value) -> lists.put(name, List.of(value)));
    StompHeaderAccessor frame = StompHeaderAccessor.create(command, lists);
    frame.setSessionId(browser);
    fromBrowsers.send(MessageBuilder.createMessage(new byte[0], frame.getMessageHeaders()));
  }

  /** Returns the body of a browser's next frame. */
  private String expect(String browser, StompCommand command) throws InterruptedException {
    Message<?> message =
        requireNonNull(
            inbox(browser).poll(AmqpNode.TIMEOUT_MS, TimeUnit.MILLISECONDS), "no " + command);
    assertEquals(command, StompHeaderAccessor.wrap(message).getCommand(), message::toString);
    return new String((byte[]) message.getPayload(), UTF_8);
  }
}
