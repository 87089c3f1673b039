package io.castellan.server.kafka.network;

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

class AdvertisedListenerCheckerTest {
  private final AdvertisedListenerChecker checker = new AdvertisedListenerChecker();
  private final Logger logger = (Logger) LoggerFactory.getLogger(AdvertisedListenerChecker.class);
  private final ListAppender<ILoggingEvent> appender = new ListAppender<>();

  @BeforeEach
  void attachAppender() {
    appender.start();
    logger.addAppender(appender);
  }

  @AfterEach
  void detachAppender() {
    logger.detachAppender(appender);
  }

  @Test
  void warnsImmediatelyWhenLoopbackIsAdvertisedToRemoteClient() throws Exception {
    checker.onAdvertised("PLAINTEXT", "127.0.0.1", 9092);
    sendMetadata("10.0.0.7", "10.0.0.1", 9092);
    sendMetadata("10.0.0.7", "10.0.0.1", 9092);
    assertEquals(
        List.of(
            "Client 10.0.0.7 may be unable to reach the broker's advertised address. It connected"
                + " to 10.0.0.1:9092 and was told to use 127.0.0.1:9092 (advertised.listeners,"
                + " listener PLAINTEXT), which is a loopback address. Set advertised.listeners to"
                + " an address that remote clients can reach fault=ADVERTISED_LOOPBACK"),
        lines());
  }

  @Test
  void warnsOnceIfClientGetsMetadataButNeverReachesAdvertisedAddress() throws Exception {
    checker.onAdvertised("PLAINTEXT", "192.0.2.1", 9092);
    sendMetadata("10.0.0.7", "10.0.0.1", 9092);
    sendMetadata("10.0.0.7", "10.0.0.1", 9092);
    assertEquals(List.of(), lines());
    sendMetadata("10.0.0.7", "10.0.0.1", 9092);
    sendMetadata("10.0.0.7", "10.0.0.1", 9092);
    assertEquals(1, lines().size());
    assertTrue(lines().get(0).contains("was told to use 192.0.2.1:9092"), lines().get(0));
  }

  @Test
  void doesNotWarnWhenClientsReachTheBroker() throws Exception {
    checker.onAdvertised("PLAINTEXT", "10.0.0.1", 9092);
    for (int i = 0; i < 5; i++) {
      sendMetadata("10.0.0.7", "10.0.0.1", 9092);
    }
    // Advertise an address that differs from the bound one, as for a broker behind a proxy.
    checker.onAdvertised("PLAINTEXT", "192.0.2.1", 9092);
    sendMetadata("10.0.0.8", "10.0.0.1", 9092);
    checker.onOtherRequest(new InetSocketAddress(InetAddress.getByName("10.0.0.8"), 50_001));
    for (int i = 0; i < 5; i++) {
      sendMetadata("10.0.0.8", "10.0.0.1", 9092);
    }
    assertEquals(List.of(), lines());
  }

  @Test
  void doesNotWarnWhenLoopbackIsAdvertisedToLocalClient() throws Exception {
    checker.onAdvertised("PLAINTEXT", "127.0.0.1", 9092);
    sendMetadata("127.0.0.1", "127.0.0.1", 9092);
    assertEquals(List.of(), lines());
  }

  @Test
  void warnsAboutUnresolvableAdvertisedHost() {
    checker.onAdvertised("PLAINTEXT", "no-such-host.invalid", 9092);
    assertTrue(lines().get(0).contains("PLAINTEXT://no-such-host.invalid:9092"), lines().get(0));
  }

  private void sendMetadata(String clientHost, String brokerHost, int port)
      throws UnknownHostException {
    checker.onMetadata(
        "PLAINTEXT",
        new InetSocketAddress(InetAddress.getByName(clientHost), 50_000),
        new InetSocketAddress(InetAddress.getByName(brokerHost), port));
  }

  private List<String> lines() {
    return appender.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
  }
}
