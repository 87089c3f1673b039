package io.castellan.server.console.brokers;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import io.castellan.server.ops.OpenApiDescription;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A broker's open connections, grouped by client software name and version (KIP-511).
 *
 * <p>The Kafka protocol has no request that lists connections. A Castellan broker returns them in a
 * DescribeConfigs response if the request asks for the config key {@link #KEY}. Apache Kafka
 * ignores that unknown key.
 */
public record ConnectionsByClientSoftware(
    @OpenApiDescription("False for Apache Kafka, which reports its clients only through JMX")
        boolean supported,
    int connections,
    ListPage<ClientSoftware> clients) {
  private static final String KEY = ReportCalls.CLIENTS_KEY;

  /**
   * The parameters of a request to list a broker's connected clients: the broker id and the result
   * page.
   */
  public record ClientSelection(int id, @Nullable Integer page, @Nullable Integer pageSize) {}

  /**
   * The number of connections to one listener from clients with the same software name and version.
   */
  public record ClientSoftware(
      String listener,
      String name,
      @OpenApiDescription("Like the name, unknown unless the client reports it") String version,
      int connections) {}

  /**
   * Returns a row's listener, name and version. Brokers of earlier releases mark a guess with ~.
   */
  private static List<String> identity(String[] row) {
    return row[2].startsWith("~")
        ? List.of(row[0], "unknown", "unknown")
        : List.of(row[0], row[1], row[2]);
  }

  static ConnectionsByClientSoftware fetch(UserSession session, ClientSelection input) {
    if (!session.clusterPermissions().describe()) {
      throw OperationException.forbidden(
          "The list of connected clients needs Describe permission on the cluster.");
    }
    var call = ConfigCalls.describe(ConfigTarget.broker(input.id()), List.of(KEY));
    DescribedConfig config = session.kafka().send(input.id(), call);
    config.error().check("list the clients of broker " + input.id());
    List<ClientSoftware> clients =
        config
            .value(KEY)
            .orElse("")
            .lines()
            .map(line -> line.split(",", -1))
            .collect(
                Collectors.groupingBy(
                    ConnectionsByClientSoftware::identity,
                    Collectors.summingInt(row -> Integer.parseInt(row[3]))))
            .entrySet()
            .stream()
            .map(row ->
                new ClientSoftware(
                    row.getKey().get(0), row.getKey().get(1), row.getKey().get(2), row.getValue()))
            .sorted(
                Comparator.comparingInt(ClientSoftware::connections)
                    .reversed()
                    .thenComparing(ClientSoftware::name)
                    .thenComparing(ClientSoftware::version)
                    .thenComparing(ClientSoftware::listener))
            .toList();
    return new ConnectionsByClientSoftware(
        config.value(KEY).isPresent(),
        clients.stream().mapToInt(ClientSoftware::connections).sum(),
        ListPage.of(clients, input.page(), input.pageSize()));
  }
}
