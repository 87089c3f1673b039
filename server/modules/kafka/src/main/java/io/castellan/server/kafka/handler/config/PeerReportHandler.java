package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.DescribeConfigs.Response.ResourceResult;
import io.castellan.kafka.protocol.message.DescribeConfigs.Response.Result;
import io.castellan.server.config.dynamic.ConfigSource;
import io.castellan.server.health.PeerReports;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Handles the DescribeConfigs requests of {@link ReportCalls}, and passes on all others. The other
 * nodes need only the ClusterAction that they have anyway, and operators need Describe.
 *
 * @param sources the reports by their keys
 */
public record PeerReportHandler(
    DescribeConfigsHandler configs, Map<String, Supplier<CompletableFuture<PeerReports>>> sources)
    implements KafkaApiHandler<DescribeConfigs.Request, DescribeConfigs.Response> {

  @Override
  public void handle(
      RequestContext context,
      DescribeConfigs.Request request,
      KafkaRequestResponder<DescribeConfigs.Response> responder) {
    List<String> keys = brokerKeys(request);
    if (keys.isEmpty() || !sources.keySet().containsAll(keys) || !isAllowed(context)) {
      configs.handle(context, request, responder);
      return;
    }
    String name = request.resources().get(0).resourceName();
    var entries = keys.stream().distinct().map(this::describe).toList();
    var _ =
        CompletableFuture.allOf(entries.toArray(CompletableFuture<?>[]::new))
            .thenApply(done -> entries.stream().map(CompletableFuture::join).toList())
            .exceptionally(whileStopping -> List.of())
            .thenApply(found ->
                new Result(ErrorCode.NONE.code(), "", ConfigResourceTypes.BROKER, name, found))
            .thenAccept(result -> responder.send(new DescribeConfigs.Response(0, List.of(result))));
  }

  private static List<String> brokerKeys(DescribeConfigs.Request request) {
    return request.resources().size() == 1
            && request.resources().get(0).resourceType() == ConfigResourceTypes.BROKER
        ? Objects.requireNonNullElse(request.resources().get(0).configurationKeys(), List.of())
        : List.of();
  }

  private static boolean isAllowed(RequestContext context) {
    return context.authorizeClusterWithoutLogging(KafkaAclOperation.CLUSTER_ACTION)
        || context.authorizeClusterWithoutLogging(KafkaAclOperation.DESCRIBE);
  }

  private CompletableFuture<ResourceResult> describe(String key) {
    byte source = (byte) ConfigSource.DEFAULT.code();
    return Objects.requireNonNull(sources.get(key))
        .get()
        .thenApply(reports ->
            new ResourceResult(
                key, reports.text(), true, false, source, false, List.of(), (byte) 0, null));
  }
}
