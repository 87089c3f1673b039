package io.castellan.server.ops.client;

import io.castellan.server.config.HostPort;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.ops.LocalServerStatusProvider;
import io.castellan.server.ops.client.FourLetterWordClient.Response;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The ZooKeeper server in this process, if there is one. Its methods block. */
public record LocalZooKeeper(LocalServerStatusProvider servers) {

  /** Returns whether an address leads to this server. The broker may use another ensemble. */
  public boolean isAt(HostPort address) {
    for (InetSocketAddress bound : servers.zooKeeperListeners()) {
      if (bound.getPort() == address.port() && accepts(bound.getAddress(), address.host())) {
        return true;
      }
    }
    return false;
  }

  private static boolean accepts(InetAddress bound, String host) {
    try {
      for (InetAddress target : InetAddress.getAllByName(host)) {
        if (bound.isAnyLocalAddress() ? isOwn(target) : bound.equals(target)) {
          return true;
        }
      }
      return false;
    } catch (IOException unresolved) {
      return false;
    }
  }

  private static boolean isOwn(InetAddress address) throws IOException {
    return address.isLoopbackAddress()
        || address.isAnyLocalAddress()
        || NetworkInterface.getByInetAddress(address) != null;
  }

  /** Runs a four-letter word without the whitelist, within the limits of one over the network. */
  public Response send(String word) {
    CompletableFuture<String> output = servers.inspectZooKeeper(word);
    if (output == null) {
      return new Response("", false, "it is not running");
    }
    String text =
        ClusterClient.await(
            output.completeOnTimeout("", FourLetterWordClient.TIMEOUT_SECONDS, TimeUnit.SECONDS));
    int limit = FourLetterWordClient.MAX_RESPONSE_BYTES;
    if (text.length() > limit) {
      return new Response(text.substring(0, text.lastIndexOf('\n', limit) + 1), true, null);
    }
    return new Response(text, false, text.isEmpty() ? "no response" : null);
  }
}
