package io.castellan.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.nio.channels.ClosedChannelException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TlsHandshakeMonitorTest implements TlsHandshakeListener {
  private final List<String> events = new ArrayList<>();

  @Test
  void peerThatOnlyTestsThePortHasNotFailedToAuthenticate() {
    for (Exception cause :
        List.of(new ClosedChannelException(), new SSLHandshakeException("untrusted"))) {
      new EmbeddedChannel(new TlsHandshakeMonitor(this))
          .pipeline()
          .fireUserEventTriggered(new SslHandshakeCompletionEvent(cause));
    }

    assertEquals(List.of("abandoned", "failure"), events);
  }

  @Override
  public void onSuccess(@Nullable X509Certificate certificate) {
    events.add("success");
  }

  @Override
  public void onFailure() {
    events.add("failure");
  }

  @Override
  public void onAbandoned() {
    events.add("abandoned");
  }
}
