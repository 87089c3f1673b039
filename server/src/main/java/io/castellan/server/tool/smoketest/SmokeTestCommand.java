package io.castellan.server.tool.smoketest;

import io.castellan.server.cli.ClusterOptions;
import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.CommandAction;
import io.castellan.server.cli.DurationOption;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.failure.OperationException;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.KafkaClusterClient;
import io.castellan.server.ops.schemas.RegistryConnection;
import io.castellan.server.zkclient.ZkToolConfig;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code castellan smoke-test}. */
@Command(
    name = "smoke-test",
    description =
        "Sends a message to Kafka, and to each other server that is named, and reads it back. It deletes the topic, znode and queue that it creates, and registers no schema.")
public final class SmokeTestCommand implements CommandAction {
  private static final RetryBackoff BACKOFF = new RetryBackoff(1_000, 8_000);

  @Mixin ClusterOptions cluster = new ClusterOptions();

  @Option(
      names = "--zookeeper",
      paramLabel = "HOST:PORT,…[/PATH]",
      description =
          "The ensemble. It uses zookeeper.digest and zookeeper.ssl.* of the profile or file")
  @Nullable String zooKeeper;

  @Option(
      names = "--amqp-uri",
      paramLabel = "amqp[s]://HOST:PORT",
      description =
          "The AMQP listener. Its login is amqp.user and amqp.password in the profile or file")
  @Nullable String amqp;

  @Option(
      names = "--mqtt-uri",
      paramLabel = "mqtt[s]://HOST:PORT",
      description = "The MQTT listener. It has AMQP's login")
  @Nullable String mqtt;

  @Option(
      names = "--stomp-uri",
      paramLabel = "stomp[s]://HOST:PORT",
      description = "The STOMP listener. It has AMQP's login")
  @Nullable String stomp;

  @Option(
      names = "--vhost",
      paramLabel = "NAME",
      description = "The vhost (default: / for AMQP, and the server's choice for MQTT and STOMP)")
  @Nullable String vhost;

  @Option(names = "--schema-registry", paramLabel = "URL", description = "The schema registry")
  @Nullable String registry;

  /** Backups and mirrors leave out a topic that starts with two underscores. */
  @Option(
      names = "--prefix",
      paramLabel = "TEXT",
      description = "The start of the names, which end with a random part (default: __smoke-test-)")
  String prefix = "__smoke-test-";

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      description = "Repeat what fails until this time has passed, such as 30s")
  @Nullable String wait;

  @Override
  public int run(Invocation call) throws IOException, InterruptedException {
    if (!prefix.matches("[\\w.-]{1,200}")) {
      throw new ConfigException(
          "--prefix takes up to 200 letters, digits, dots, underscores and hyphens");
    }
    long deadlineMs = Clock.SYSTEM.monotonicMs() + DurationOption.millis("--wait", wait);
    int exitCode = 0;
    for (var trip : roundTrips(call).entrySet()) {
      try {
        call.terminal()
            .print(
                trip.getKey()
                    + ": ok, "
                    + repeat(trip.getValue(), deadlineMs, call.terminal())
                    + ".");
      } catch (IOException | OperationException e) {
        call.terminal().print(trip.getKey() + ": FAILED: " + e.getMessage());
        exitCode = 1;
      }
      call.terminal().out().flush();
    }
    return exitCode;
  }

  private Map<String, RoundTrip> roundTrips(Invocation call) throws IOException {
    ClusterTarget target = cluster.resolve(call);
    Map<String, String> profile = target.properties();
    Map<String, RoundTrip> trips = new LinkedHashMap<>();
    trips.put(
        "Kafka", new KafkaRoundTrip(new KafkaClusterClient(call.connect(target)), prefix + "kept"));
    if (zooKeeper != null) {
      trips.put(
          "ZooKeeper",
          new ZooKeeperRoundTrip(call.transport(), new ZkToolConfig(zooKeeper, profile)));
    }
    if (amqp != null) {
      trips.put(
          "AMQP", new AmqpRoundTrip(call.transport(), amqp, vhost == null ? "/" : vhost, profile));
    }
    if (mqtt != null) {
      trips.put(
          "MQTT", new MqttRoundTrip(QueueListener.parse("mqtt", mqtt, 1883, 8883, profile), vhost));
    }
    if (stomp != null) {
      trips.put(
          "STOMP",
          new StompRoundTrip(QueueListener.parse("stomp", stomp, 61613, 61614, profile), vhost));
    }
    if (registry != null) {
      var urls = RegistryConnection.parseOption("--schema-registry", registry);
      trips.put(
          "Schema registry", new RegistryRoundTrip(new RegistryConnection(urls, profile).client()));
    }
    if (trips.size() > 1 && target.source() == ClusterTarget.Source.AMBIENT) {
      throw new ConfigException(
          "The other servers would get the logins of "
              + target
              + ". Name the brokers too, with --bootstrap-server or --profile");
    }
    return trips;
  }

  private String repeat(RoundTrip trip, long deadlineMs, Terminal terminal)
      throws IOException, InterruptedException {
    for (int failures = 1; ; failures++) {
      try {
        return trip.run(prefix + UUID.randomUUID());
      } catch (IOException | OperationException e) {
        for (Throwable cleanUp : e.getSuppressed()) {
          terminal.notice(String.valueOf(cleanUp.getMessage()));
        }
        long delayMs = BACKOFF.delayMs(failures);
        if (Clock.SYSTEM.monotonicMs() + delayMs > deadlineMs) {
          throw e;
        }
        terminal.notice("retrying: " + e.getMessage());
        TimeUnit.MILLISECONDS.sleep(delayMs);
      }
    }
  }
}
