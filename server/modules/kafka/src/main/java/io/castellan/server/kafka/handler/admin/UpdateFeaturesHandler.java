package io.castellan.server.kafka.handler.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.UpdateFeatures;
import io.castellan.kafka.protocol.message.UpdateFeatures.Request.FeatureUpdateKey;
import io.castellan.kafka.protocol.message.UpdateFeatures.Response.UpdatableFeatureResult;
import io.castellan.server.kafka.admin.FinalizedFeatureUpdate;
import io.castellan.server.kafka.admin.InvalidAdminRequestException;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.metadata.ClusterFeatures;
import io.castellan.server.kafka.metadata.FeatureRange;
import io.castellan.server.kafka.metadata.FinalizedFeatures;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.store.FeatureStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Handles UpdateFeatures: changes the cluster's finalized feature levels (KIP-584). Only the
 * controller handles it.
 *
 * <p>Versions 0 to 2. Version 0 has a flag that allows downgrades. Version 1 adds the upgrade type
 * and validate-only mode. In version 2 the updates are atomic and share one error.
 */
public final class UpdateFeaturesHandler
    implements KafkaApiHandler<UpdateFeatures.Request, UpdateFeatures.Response> {

  private static final int FIRST_ALL_OR_NONE = 2;

  private final MetadataCache metadataCache;
  private final FeatureStore featureStore;

  public UpdateFeaturesHandler(MetadataCache metadataCache, FeatureStore featureStore) {
    this.metadataCache = metadataCache;
    this.featureStore = featureStore;
  }

  @Override
  public void handle(
      RequestContext context,
      UpdateFeatures.Request request,
      KafkaRequestResponder<UpdateFeatures.Response> responder) {
    if (!metadataCache.isController()) {
      responder.send(errorResponse(new KafkaAdminApiError(ErrorCode.NOT_CONTROLLER, null)));
    } else if (!context.authorizeCluster(KafkaAclOperation.ALTER)) {
      responder.send(
          errorResponse(new KafkaAdminApiError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, null)));
    } else if (metadataCache.image().features().epoch() < 0) {
      responder.send(
          errorResponse(
              new KafkaAdminApiError(
                  ErrorCode.INVALID_REQUEST, "Feature versioning system is disabled.")));
    } else {
      featureStore.readSupportedFeatures(brokers -> {
        if (brokers == null) {
          responder.send(errorResponse(new KafkaAdminApiError(ErrorCode.REQUEST_TIMED_OUT, null)));
        } else {
          update(request, context.version(), brokers, responder);
        }
      });
    }
  }

  private void update(
      UpdateFeatures.Request request,
      int version,
      List<Map<String, FeatureRange>> brokers,
      KafkaRequestResponder<UpdateFeatures.Response> responder) {
    FinalizedFeatures before = metadataCache.image().features();
    Map<String, Integer> after = new TreeMap<>(before.levels());
    List<UpdatableFeatureResult> results = new ArrayList<>();
    KafkaAdminApiError firstError = null;
    for (FeatureUpdateKey update : request.featureUpdates()) {
      KafkaAdminApiError outcome =
          apply(FinalizedFeatureUpdate.of(update, version), after, brokers);
      results.add(
          new UpdatableFeatureResult(update.feature(), outcome.code().code(), outcome.message()));
      if (outcome.code() != ErrorCode.NONE && firstError == null) {
        firstError = outcome;
      }
    }
    if (firstError != null && version >= FIRST_ALL_OR_NONE) {
      responder.send(errorResponse(firstError));
    } else if (request.validateOnly() || after.equals(before.levels())) {
      responder.send(new UpdateFeatures.Response(0, ErrorCode.NONE.code(), null, results));
    } else {
      featureStore.set(
          before,
          after,
          error ->
              responder.send(
                  new UpdateFeatures.Response(
                      0,
                      error.code(),
                      KafkaAdminApiError.of(error).message(),
                      error == ErrorCode.NONE ? results : List.of())));
    }
  }

  private static KafkaAdminApiError apply(
      FinalizedFeatureUpdate change,
      Map<String, Integer> levels,
      List<Map<String, FeatureRange>> brokers) {
    try {
      change.validate(levels.get(change.feature()), brokers);
    } catch (InvalidAdminRequestException e) {
      return e.error();
    }
    if (ClusterFeatures.FIXED_LEVELS.containsKey(change.feature())) {
      // Castellan always runs this feature at one fixed level, so there is nothing to store.
      return new KafkaAdminApiError(ErrorCode.NONE, null);
    }
    if (change.level() < 1) {
      levels.remove(change.feature());
    } else {
      levels.put(change.feature(), change.level());
    }
    return new KafkaAdminApiError(ErrorCode.NONE, null);
  }

  private static UpdateFeatures.Response errorResponse(KafkaAdminApiError error) {
    return new UpdateFeatures.Response(0, error.code().code(), error.message(), List.of());
  }
}
