package io.castellan.server.zkclient;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.json.JsonFactories;
import io.castellan.server.net.NettyTransport;
import io.castellan.zk.protocol.message.Exists;
import io.castellan.zk.protocol.message.GetChildren;
import io.castellan.zk.protocol.message.GetData;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** Reads the brokers' addresses for a client that is given only ZooKeeper's. Its methods block. */
public final class ZkBrokerFinder implements AutoCloseable {
  private static final String BROKERS = "/brokers/ids";
  private static final int SESSION_TIMEOUT_MS = 10_000;

  private final ZkClient client;
  private final BlockingZkCalls calls;

  /** Starts a session, with the login in the JVM's JAAS file if there is one. */
  public ZkBrokerFinder(ZooKeeperConnect connect, NettyTransport transport, int timeoutMs) {
    ZkClientConnectionConfig servers = BlockingZkCalls.servers(connect, transport);
    calls =
        new BlockingZkCalls(
            timeoutMs,
            (path, error) ->
                new UncheckedIOException(
                    new IOException(
                        "cannot read from ZooKeeper at %s (%s)"
                            .formatted(servers.description(), error))));
    client =
        ZkClient.start(
            servers,
            new ZkClientSettings(connect.chroot(), SESSION_TIMEOUT_MS)
                .withLogin(ZkClientSaslLoginLoader.find()),
            Runnable::run,
            ZkSessionEventListener.IGNORE);
  }

  /** Returns once ZooKeeper has served a request. No ACL applies to its path, which is absent. */
  public void ping() throws IOException {
    this.<Exists.Response>call(
        List.of("/castellan-ping"), (path, done) -> client.exists(path, false, done));
  }

  /**
   * Returns the live brokers' listeners with a security protocol. Those on localhost come last,
   * because in a compose file they are meant for the host.
   *
   * @throws IOException if there is none
   */
  public List<HostPort> endpoints(String protocol) throws IOException {
    Collection<GetChildren.Response> parent =
        call(List.of(BROKERS), (path, done) -> client.getChildren(path, false, done));
    List<String> paths =
        parent.stream()
            .flatMap(node -> node.children().stream())
            .map(id -> BROKERS + "/" + id)
            .toList();
    Collection<GetData.Response> brokers =
        call(paths, (path, done) -> client.getData(path, false, done));
    List<HostPort> found = new ArrayList<>();
    for (GetData.Response broker : brokers) {
      found.addAll(parse(Objects.requireNonNullElse(broker.data(), new byte[0]), protocol));
    }
    if (found.isEmpty()) {
      throw new IOException(
          "no broker with a " + protocol + " listener is registered in ZooKeeper");
    }
    found.sort(Comparator.comparing(address -> address.host().matches("localhost|127\\..*")));
    return found;
  }

  private static List<HostPort> parse(byte[] registration, String protocol) throws IOException {
    List<String[]> endpoints = new ArrayList<>();
    Map<String, String> protocols = new HashMap<>();
    try (JsonParser json = JsonFactories.DEFAULT.createParser(registration)) {
      while (json.nextToken() != null) {
        String path = json.getParsingContext().pathAsPointer().toString();
        if (json.hasToken(JsonToken.VALUE_STRING) && path.startsWith("/endpoints/")) {
          endpoints.add(json.getText().split("://", 2));
        } else if (json.hasToken(JsonToken.VALUE_STRING)
            && path.startsWith("/listener_security_protocol_map/")) {
          protocols.put(json.currentName(), json.getText());
        }
      }
      return endpoints.stream()
          .filter(parts -> protocols.getOrDefault(parts[0], parts[0]).equals(protocol))
          .map(parts -> HostPort.parse(BROKERS, parts[parts.length - 1], -1))
          .toList();
    } catch (ConfigException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private <T> Collection<T> call(
      List<String> paths, BiConsumer<String, Consumer<ZkOperationResult<T>>> operation)
      throws IOException {
    try {
      return calls.call(paths, operation).values();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  @Override
  public void close() {
    client.close();
  }
}
