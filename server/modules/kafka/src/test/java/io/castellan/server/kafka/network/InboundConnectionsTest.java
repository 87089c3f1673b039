package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.server.auth.Principal;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class InboundConnectionsTest {
  private final InboundConnections inbound = new InboundConnections();

  private RequestContext connect(ApiKey api, int broker) {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    RequestContext context =
        RequestContext.withoutFrame(
            new RequestHeader(api, (short) 0, 0, "test"),
            new KafkaConnectionIdentity("PLAINTEXT", address, Principal.ANONYMOUS),
            new EmbeddedChannel().eventLoop());
    inbound.onRequest(context, broker);
    return context;
  }

  @Test
  void aBrokerIsConnectedUntilItsLastKindOfConnectionHasClosedItsInput() {
    RequestContext probe = connect(ApiKey.API_VERSIONS, 1);
    RequestContext fetch = connect(ApiKey.FETCH, 1);
    connect(ApiKey.FETCH, 2);
    fetch.closeHooks().onClosed();
    assertTrue(inbound.contains(1));
    probe.closeHooks().onInputClosed();
    assertFalse(inbound.contains(1));
    assertTrue(inbound.contains(2));
  }

  @Test
  void aConnectionThatWasReplacedWithoutClosingCountsOnlyIfItIsUsedAgain() {
    RequestContext old = connect(ApiKey.API_VERSIONS, 1);
    connect(ApiKey.UPDATE_METADATA, 1).closeHooks().onClosed();
    assertFalse(inbound.contains(1));
    inbound.onRequest(old, 1);
    assertTrue(inbound.contains(1));
  }

  @Test
  void aConnectionThatClosesLateDoesNotHideItsSuccessor() {
    RequestContext old = connect(ApiKey.API_VERSIONS, 1);
    connect(ApiKey.API_VERSIONS, 1);
    old.closeHooks().onClosed();
    assertTrue(inbound.contains(1));
  }
}
