package io.castellan.server.tool.cub;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.config.KafkaStoreConfig;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.server.zkclient.ZkBrokerFinder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

/** {@code cub kafka-ready} and {@code cub zk-ready}. They print nothing if they succeed. */
public final class CubTool {
  private static final int RETRY_MS = 500;

  private interface Attempt {
    void run() throws IOException;
  }

  /** Repeats an attempt until it succeeds. Both commands have their seconds in second place. */
  private abstract static class Check {
    @Parameters(index = "1", paramLabel = "SECONDS")
    int seconds;

    abstract void run(NettyTransport transport) throws IOException, InterruptedException;

    int attemptMs() {
      return 1000 * Math.max(2, Math.min(seconds, 10));
    }

    void await(String subject, Attempt attempt) throws IOException, InterruptedException {
      long deadlineMs = Clock.SYSTEM.monotonicMs() + 1000L * seconds;
      while (true) {
        try {
          attempt.run();
          return;
        } catch (IOException | ClusterException e) {
          if (Clock.SYSTEM.monotonicMs() >= deadlineMs) {
            throw new IOException(
                "%s is not ready after %d s: %s".formatted(subject, seconds, e.getMessage()), e);
          }
          TimeUnit.MILLISECONDS.sleep(RETRY_MS);
        }
      }
    }
  }

  private static final class ZkReady extends Check {
    @Parameters(index = "0", paramLabel = "ZOOKEEPER")
    String connect = "";

    @Override
    void run(NettyTransport transport) throws IOException, InterruptedException {
      try (var finder =
          new ZkBrokerFinder(
              KafkaStoreConfig.zooKeeper("ZOOKEEPER", connect), transport, attemptMs())) {
        await("ZooKeeper", finder::ping);
      }
    }
  }

  private static final class KafkaReady extends Check {
    @Parameters(index = "0", paramLabel = "MIN_BROKERS")
    int expected;

    @Option(names = {"-b", "--bootstrap_broker_list", "--bootstrap-servers"})
    String servers = "";

    @Option(names = {"-z", "--zookeeper_connect", "--zookeeper-connect"})
    String connect = "";

    @Option(names = {"-c", "--config"})
    @Nullable Path file;

    @Option(names = {"-s", "--security-protocol"})
    String protocol = "PLAINTEXT";

    @Override
    void run(NettyTransport transport) throws IOException, InterruptedException {
      if (servers.isBlank() == connect.isBlank()) {
        throw new ParameterException(new CommandLine(this), "Give either -b or -z");
      }
      Map<String, String> keys =
          new HashMap<>(file == null ? Map.of() : KafkaClientSecurityConfig.entries(file));
      keys.putIfAbsent("security.protocol", protocol);
      keys.put("bootstrap.servers", servers.replaceAll("[\\w-]+://", ""));
      keys.put("connection.url", connect);
      KafkaStoreConfig cluster = KafkaStoreConfig.of(keys, key -> "kafka-ready");
      await("Kafka at " + cluster, () -> countBrokers(cluster, transport));
    }

    private void countBrokers(KafkaStoreConfig cluster, NettyTransport transport)
        throws IOException {
      List<HostPort> addresses = cluster.servers();
      if (cluster.zooKeeper() != null) {
        try (var finder = new ZkBrokerFinder(cluster.zooKeeper(), transport, attemptMs())) {
          addresses = finder.endpoints(cluster.protocol());
        }
      }
      var config =
          new BrokerClientConfig("cub", cluster.timeouts().waitingAtMost(attemptMs()), 1 << 20);
      try (var client = ClusterClient.open(transport, addresses, cluster.security(), config)) {
        int found = client.liveBrokers().size();
        if (found < expected) {
          throw new IOException(
              "expected "
                  + NumberAndTimeFormatter.count(expected, "broker")
                  + ", but found "
                  + found);
        }
      }
    }
  }

  private CubTool() {}

  /** Takes a command and its arguments. Returns 0 if it is ready, 2 for wrong syntax, or else 1. */
  public static int run(List<String> arguments, Consumer<String> errors)
      throws InterruptedException {
    Check check = arguments.get(0).equals("zk-ready") ? new ZkReady() : new KafkaReady();
    try (NettyTransport transport = NettyTransport.open("cub", 1)) {
      new CommandLine(check)
          .setExpandAtFiles(false)
          .setAbbreviatedOptionsAllowed(true)
          .parseArgs(arguments.stream().skip(1).toArray(String[]::new));
      check.run(transport);
      return 0;
    } catch (ParameterException e) {
      errors.accept(e.getMessage() + ". See cub --help");
      return 2;
    } catch (IOException | ConfigException e) {
      errors.accept(String.valueOf(e.getMessage()));
      return 1;
    }
  }
}
