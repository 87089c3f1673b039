package io.castellan.server.kafka.handler.config;

import io.castellan.server.config.dynamic.ConfigDescription;
import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.network.SocketServerMetrics;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import java.util.List;

/**
 * Reports how many connections a broker has from each client software (KIP-511). The web console
 * reads the report through DescribeConfigs, with the console user's credentials, because the Kafka
 * protocol has no dedicated request.
 *
 * <p>The report is the value of a read-only config key. That key is returned only if a request asks
 * for exactly that key, so tools that list a broker's config never see it.
 */
final class ConnectedClientsReport {
  static final String KEY = ReportCalls.CLIENTS_KEY;

  /**
   * The maximum length of the text that lists the connected clients. It must fit in a Kafka
   * protocol string, which holds at most 32,767 bytes in non-flexible versions.
   */
  private static final int MAX_LENGTH = 30_000;

  private ConnectedClientsReport() {}

  /**
   * Returns the list of connected clients, with one {@code listener,name,version,connections} line
   * per client library and version. If the list is too long, the libraries with the fewest
   * connections are combined into one last line.
   *
   * @throws InvalidAdminRequestException if the client may not describe the cluster
   */
  static ConfigDescription describe(RequestContext context) throws InvalidAdminRequestException {
    ConfigResourceAuthorizer.check(
        context, KafkaAclOperation.DESCRIBE, ConfigResourceTypes.BROKER, "");
    StringBuilder table = new StringBuilder();
    int omitted = 0;
    for (SocketServerMetrics.SoftwareCount count : context.socketMetrics().softwareCounts()) {
      String line =
          String.join(
              ",",
              count.listener(),
              count.software().name(),
              count.software().version(),
              count.connections() + "\n");
      if (table.length() + line.length() <= MAX_LENGTH) {
        table.append(line);
      } else {
        omitted += count.connections();
      }
    }
    if (omitted > 0) {
      table.append("*,others,~,").append(omitted).append('\n');
    }
    return new ConfigDescription(
        KEY,
        null,
        table.toString(),
        ConfigSource.DEFAULT,
        false,
        true,
        List.of(),
        "The open connections by listener and client software.");
  }
}
