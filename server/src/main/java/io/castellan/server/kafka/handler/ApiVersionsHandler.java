package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.ClientSoftware;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.cluster.ClusterFeatures;
import io.castellan.server.kafka.cluster.FinalizedFeatures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Handles ApiVersions: lists the registered APIs and their versions.
 *
 * <p>Versions 0 to 5. Version 3 adds the client software name and version (KIP-511); invalid
 * characters in either cause {@code INVALID_REQUEST}. Version 5 adds the cluster and broker IDs
 * that the client expects; a mismatch causes {@code REBOOTSTRAP_REQUIRED} (KIP-1242). The
 * connection itself responds to higher versions, in version 0 with {@code UNSUPPORTED_VERSION}.
 */
public final class ApiVersionsHandler
    implements Handler<ApiVersions.Request, ApiVersions.Response> {
  /** The first version whose clients accept a minimum feature level of 0 (KIP-1022). */
  private static final int FIRST_WITH_LEVEL_0 = 4;

  private final ApiTable table;
  private final int brokerId;
  private final String clusterId;
  private final Supplier<FinalizedFeatures> features;

  /**
   * Creates the handler.
   *
   * @param table all registered handlers, including this one
   * @param features supplies the cluster's finalized features
   */
  public ApiVersionsHandler(
      ApiTable table, int brokerId, String clusterId, Supplier<FinalizedFeatures> features) {
    this.features = features;
    this.table = table;
    this.brokerId = brokerId;
    this.clusterId = clusterId;
  }

  @Override
  public void handle(
      RequestContext context, ApiVersions.Request request, Answer<ApiVersions.Response> answer) {
    if (context.version() >= 3
        && !(isPlain(request.clientSoftwareName()) && isPlain(request.clientSoftwareVersion()))) {
      answer.send(response(context, ErrorCode.INVALID_REQUEST, List.of()));
    } else if (isMistaken(request)) {
      answer.send(response(context, ErrorCode.REBOOTSTRAP_REQUIRED, List.of()));
    } else {
      answer.send(response(context, ErrorCode.NONE, versions()));
    }
  }

  private static boolean isPlain(String text) {
    return ClientSoftware.PLAIN.matcher(text).matches();
  }

  private boolean isMistaken(ApiVersions.Request request) {
    String cluster = request.clusterId();
    return (cluster != null && !cluster.equals(clusterId))
        || (request.nodeId() != -1 && request.nodeId() != brokerId);
  }

  private List<ApiVersions.Response.ApiVersion> versions() {
    return table.served().stream()
        .filter(served -> table.lastOffered(served) >= served.minVersion())
        .map(
            served ->
                new ApiVersions.Response.ApiVersion(
                    served.api().id(), served.minVersion(), table.lastOffered(served)))
        .toList();
  }

  private ApiVersions.Response response(
      RequestContext context, ErrorCode error, List<ApiVersions.Response.ApiVersion> versions) {
    FinalizedFeatures now = features.get();
    List<ApiVersions.Response.SupportedFeatureKey> supported = new ArrayList<>();
    if (context.version() >= FIRST_WITH_LEVEL_0) {
      Map<String, Integer> known = new TreeMap<>(ClusterFeatures.ALWAYS);
      known.putAll(ClusterFeatures.MAX_LEVELS);
      known.forEach(
          (name, max) ->
              supported.add(
                  new ApiVersions.Response.SupportedFeatureKey(name, (short) 0, max.shortValue())));
    }
    List<ApiVersions.Response.FinalizedFeatureKey> finalized = new ArrayList<>();
    // The features tool of Kafka 2.7 would show built-in features as finalized but unsupported.
    boolean tellsBuiltIn = now.epoch() >= 0 && context.version() >= FIRST_WITH_LEVEL_0;
    Map<String, Integer> inUse = new TreeMap<>(tellsBuiltIn ? ClusterFeatures.ALWAYS : Map.of());
    inUse.putAll(now.levels());
    inUse.forEach(
        (name, level) ->
            finalized.add(
                new ApiVersions.Response.FinalizedFeatureKey(
                    name, level.shortValue(), level.shortValue())));
    return new ApiVersions.Response(
        error.code(), versions, 0, supported, now.epoch(), finalized, false);
  }
}
