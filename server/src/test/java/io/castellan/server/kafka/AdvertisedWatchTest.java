package io.castellan.server.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class AdvertisedWatchTest {
  private final AdvertisedWatch watch = new AdvertisedWatch();
  private final Logger logger = (Logger) LoggerFactory.getLogger(AdvertisedWatch.class);
  private final ListAppender<ILoggingEvent> said = new ListAppender<>();

  @BeforeEach
  void listen() {
    said.start();
    logger.addAppender(said);
  }

  @AfterEach
  void stop() {
    logger.detachAppender(said);
  }

  @Test
  void warnsImmediatelyWhenLoopbackIsAdvertisedToRemoteClient() throws Exception {
    watch.onAdvertised("PLAINTEXT", "127.0.0.1", 9092);
    ask("10.0.0.7", "10.0.0.1", 9092);
    ask("10.0.0.7", "10.0.0.1", 9092);
    assertEquals(
        List.of(
            "Client 10.0.0.7 connected through 10.0.0.1:9092 but was given 127.0.0.1:9092"
                + " (advertised.listeners, listener PLAINTEXT), which is a loopback address. Set"
                + " advertised.listeners to an address that remote clients can reach"),
        lines());
  }

  @Test
  void warnsOnceWhenClientOnlySendsMetadataRequests() throws Exception {
    watch.onAdvertised("PLAINTEXT", "192.0.2.1", 9092);
    ask("10.0.0.7", "10.0.0.1", 9092);
    ask("10.0.0.7", "10.0.0.1", 9092);
    assertEquals(List.of(), lines());
    ask("10.0.0.7", "10.0.0.1", 9092);
    ask("10.0.0.7", "10.0.0.1", 9092);
    assertEquals(1, lines().size());
    assertTrue(lines().get(0).contains("was given 192.0.2.1:9092"), lines().get(0));
  }

  @Test
  void doesNotWarnWhenClientsReachTheBroker() throws Exception {
    watch.onAdvertised("PLAINTEXT", "10.0.0.1", 9092);
    for (int i = 0; i < 5; i++) {
      ask("10.0.0.7", "10.0.0.1", 9092);
    }
    watch.onAdvertised("PLAINTEXT", "192.0.2.1", 9092); // The broker is behind a proxy.
    ask("10.0.0.8", "10.0.0.1", 9092);
    watch.onServed(new InetSocketAddress(InetAddress.getByName("10.0.0.8"), 50_001));
    for (int i = 0; i < 5; i++) {
      ask("10.0.0.8", "10.0.0.1", 9092);
    }
    assertEquals(List.of(), lines());
  }

  @Test
  void doesNotWarnWhenLoopbackIsAdvertisedToLocalClient() throws Exception {
    watch.onAdvertised("PLAINTEXT", "127.0.0.1", 9092);
    ask("127.0.0.1", "127.0.0.1", 9092);
    assertEquals(List.of(), lines());
  }

  @Test
  void warnsAboutUnresolvableAdvertisedHost() {
    watch.onAdvertised("PLAINTEXT", "no-such-host.invalid", 9092);
    assertTrue(lines().get(0).contains("PLAINTEXT://no-such-host.invalid:9092"), lines().get(0));
  }

  private void ask(String from, String by, int port) throws UnknownHostException {
    watch.onMetadata(
        "PLAINTEXT",
        new InetSocketAddress(InetAddress.getByName(from), 50_000),
        new InetSocketAddress(InetAddress.getByName(by), port));
  }

  private List<String> lines() {
    return said.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }
}
