package io.castellan.server.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.http.HttpListener;
import io.castellan.server.net.NettyTransport;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class WebConsoleWarmUpTest {
  @Test
  void requestsFirstPageOnceWhenClusterIsLarge() throws Exception {
    List<String> requests = new CopyOnWriteArrayList<>();
    try (NettyTransport transport = NettyTransport.open("test", 1);
        HttpListener listener =
            HttpListener.bind(
                transport,
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                0,
                request -> {
                  requests.add(request.method() + " " + request.path());
                  request.respond(200, "text/plain", "page");
                })) {
      WebConsoleWarmUp warmUp = new WebConsoleWarmUp(listener.address());

      warmUp.onPartitionCount(WebConsoleWarmUp.MIN_PARTITIONS - 1);
      assertEquals(List.of(), requests);

      warmUp.onPartitionCount(WebConsoleWarmUp.MIN_PARTITIONS);
      warmUp.onPartitionCount(WebConsoleWarmUp.MIN_PARTITIONS + 1);
      assertEquals(List.of("GET /"), requests);
    }
  }
}
