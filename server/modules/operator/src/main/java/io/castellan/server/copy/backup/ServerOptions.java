package io.castellan.server.copy.backup;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.copy.CopyContext;
import io.castellan.server.kafkaclient.ClusterClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name the servers which a backup reads or a restore writes. */
final class ServerOptions {
  @Option(
      names = "--bootstrap-server",
      paramLabel = "HOST:PORT,…",
      description = "One or more brokers (default: localhost:9092)")
  String servers = "localhost:9092";

  @Option(
      names = "--command-config",
      paramLabel = "FILE",
      description =
          CopyContext.CLIENT_CONFIG
              + ". Also amqp.user, amqp.password, zookeeper.digest and zookeeper.ssl.*")
  @Nullable Path config;

  @Option(
      names = "--amqp",
      paramLabel = "http[s]://HOST:15672",
      description = "The management API, for AMQP's definitions")
  @Nullable String amqp;

  @Option(
      names = "--zookeeper",
      paramLabel = "HOST:PORT,…[/PATH]",
      description = "The ensemble, for the applications' znodes")
  @Nullable String zooKeeper;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "How long to retry without progress (default: 120)")
  int waitSeconds = 120;

  long patienceMs() {
    if (waitSeconds < 1) {
      throw new ConfigException("--wait must be at least 1");
    }
    return 1000L * waitSeconds;
  }

  ClusterClient kafka(CopyContext context) throws IOException {
    return context.connect("--bootstrap-server", servers, config);
  }

  @Nullable DefinitionsApi amqp() {
    return amqp == null ? null : new DefinitionsApi(amqp, entries());
  }

  @Nullable ZnodeCopier zooKeeper(CopyContext context) {
    return zooKeeper == null ? null : new ZnodeCopier(zooKeeper, entries(), context);
  }

  private Map<String, String> entries() {
    return config == null ? Map.of() : KafkaClientSecurityConfig.entries(config);
  }
}
