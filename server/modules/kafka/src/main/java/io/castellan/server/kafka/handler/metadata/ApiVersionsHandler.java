package io.castellan.server.kafka.handler.metadata;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.server.kafka.metadata.ClusterFeatures;
import io.castellan.server.kafka.metadata.FeatureRange;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.network.ClientSoftwareInfo;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles ApiVersions: lists the registered APIs and their versions.
 *
 * <p>Versions 0 to 5. Version 3 adds the client software name and version (KIP-511); invalid
 * characters in either cause {@code INVALID_REQUEST}. Version 5 adds the cluster and broker IDs
 * that the client expects; a mismatch causes {@code REBOOTSTRAP_REQUIRED} (KIP-1242). The
 * connection itself responds to higher versions, in version 0 with {@code UNSUPPORTED_VERSION}.
 */
public final class ApiVersionsHandler
    implements KafkaApiHandler<ApiVersions.Request, ApiVersions.Response> {
  /** The first ApiVersions version whose clients accept a minimum feature level of 0 (KIP-1022). */
  private static final int FIRST_WITH_LEVEL_0 = 4;

  private final KafkaApiHandlerRegistry registry;
  private final int brokerId;
  private final String clusterId;
  private final Supplier<FinalizedFeatures> features;
  private final @Nullable Map<String, FeatureRange> kraftFeatures;

  /**
   * Creates the handler.
   *
   * @param registry all registered handlers, including this one
   * @param features supplies the cluster's finalized features
   */
  public ApiVersionsHandler(
      KafkaApiHandlerRegistry registry,
      int brokerId,
      String clusterId,
      Supplier<FinalizedFeatures> features) {
    this(registry, brokerId, clusterId, features, null);
  }

  /**
   * Creates the handler of a node that supports the given features; null stands for ZooKeeper mode.
   */
  public ApiVersionsHandler(
      KafkaApiHandlerRegistry registry,
      int brokerId,
      String clusterId,
      Supplier<FinalizedFeatures> features,
      @Nullable Map<String, FeatureRange> kraftFeatures) {
    this.kraftFeatures = kraftFeatures;
    this.features = features;
    this.registry = registry;
    this.brokerId = brokerId;
    this.clusterId = clusterId;
  }

  @Override
  public void handle(
      RequestContext context,
      ApiVersions.Request request,
      KafkaRequestResponder<ApiVersions.Response> responder) {
    if (context.version() >= 3
        && !(isValidSoftwareField(request.clientSoftwareName())
            && isValidSoftwareField(request.clientSoftwareVersion()))) {
      responder.send(response(context, ErrorCode.INVALID_REQUEST, List.of()));
    } else if (targetsWrongBroker(request)) {
      responder.send(response(context, ErrorCode.REBOOTSTRAP_REQUIRED, List.of()));
    } else {
      responder.send(response(context, ErrorCode.NONE, versions()));
    }
  }

  private static boolean isValidSoftwareField(String text) {
    return ClientSoftwareInfo.VALID_NAME_PATTERN.matcher(text).matches();
  }

  private boolean targetsWrongBroker(ApiVersions.Request request) {
    String cluster = request.clusterId();
    return (cluster != null && !cluster.equals(clusterId))
        || (request.nodeId() != -1 && request.nodeId() != brokerId);
  }

  private List<ApiVersions.Response.ApiVersion> versions() {
    return registry.servedApis().stream()
        .filter(served -> registry.maxAdvertisedVersion(served) >= served.minVersion())
        .map(served ->
            new ApiVersions.Response.ApiVersion(
                served.api().id(), served.minVersion(), registry.maxAdvertisedVersion(served)))
        .toList();
  }

  private ApiVersions.Response response(
      RequestContext context, ErrorCode error, List<ApiVersions.Response.ApiVersion> versions) {
    FinalizedFeatures current = features.get();
    List<ApiVersions.Response.SupportedFeatureKey> supported = new ArrayList<>();
    if (kraftFeatures != null) {
      kraftFeatures.forEach((name, range) -> {
        if (range.min() > 0 || context.version() >= FIRST_WITH_LEVEL_0) {
          supported.add(
              new ApiVersions.Response.SupportedFeatureKey(
                  name, (short) range.min(), (short) range.max()));
        }
      });
    } else if (context.version() >= FIRST_WITH_LEVEL_0) {
      Map<String, Integer> supportedLevels = new TreeMap<>(ClusterFeatures.FIXED_LEVELS);
      supportedLevels.putAll(ClusterFeatures.MAX_LEVELS);
      supportedLevels.forEach((name, max) ->
          supported.add(
              new ApiVersions.Response.SupportedFeatureKey(name, (short) 0, max.shortValue())));
    }
    List<ApiVersions.Response.FinalizedFeatureKey> finalized = new ArrayList<>();
    // For older ApiVersions requests, omit the features that are always enabled in Castellan. The
    // kafka-features.sh tool of Kafka 2.7 would show them as finalized but unsupported.
    boolean includeBuiltIn =
        kraftFeatures == null && current.epoch() >= 0 && context.version() >= FIRST_WITH_LEVEL_0;
    Map<String, Integer> finalizedLevels =
        new TreeMap<>(includeBuiltIn ? ClusterFeatures.FIXED_LEVELS : Map.of());
    finalizedLevels.putAll(current.levels());
    finalizedLevels.forEach((name, level) ->
        finalized.add(
            new ApiVersions.Response.FinalizedFeatureKey(
                name, level.shortValue(), level.shortValue())));
    return new ApiVersions.Response(
        error.code(), versions, 0, supported, current.epoch(), finalized, false);
  }
}
