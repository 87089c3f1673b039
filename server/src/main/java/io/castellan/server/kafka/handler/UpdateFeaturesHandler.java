package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.UpdateFeatures;
import io.castellan.kafka.protocol.message.UpdateFeatures.Request.FeatureUpdateKey;
import io.castellan.kafka.protocol.message.UpdateFeatures.Response.UpdatableFeatureResult;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.admin.FeatureChange;
import io.castellan.server.kafka.admin.RefusedException;
import io.castellan.server.kafka.cluster.ClusterFeatures;
import io.castellan.server.kafka.cluster.FinalizedFeatures;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.controller.ZkStores;
import io.castellan.server.kafka.znodes.BrokerZnode;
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
    implements Handler<UpdateFeatures.Request, UpdateFeatures.Response> {
  private static final int FIRST_WITH_DIRECTION = 1;
  private static final int FIRST_ALL_OR_NONE = 2;
  private static final int UP = 1;
  private static final int DOWN = 2;

  private final MetadataCache metadataCache;
  private final ZkStores zkStores;

  public UpdateFeaturesHandler(MetadataCache metadataCache, ZkStores zkStores) {
    this.metadataCache = metadataCache;
    this.zkStores = zkStores;
  }

  @Override
  public void handle(
      RequestContext context,
      UpdateFeatures.Request request,
      Answer<UpdateFeatures.Response> answer) {
    if (!metadataCache.isController()) {
      answer.send(failed(new AdminError(ErrorCode.NOT_CONTROLLER, null)));
    } else if (!context.mayInCluster(Operation.ALTER)) {
      answer.send(failed(new AdminError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, null)));
    } else if (metadataCache.image().features().epoch() < 0) {
      answer.send(
          failed(
              new AdminError(ErrorCode.INVALID_REQUEST, "Feature versioning system is disabled.")));
    } else {
      zkStores
          .featureAdmin()
          .survey(
              brokers -> {
                if (brokers == null) {
                  answer.send(failed(new AdminError(ErrorCode.REQUEST_TIMED_OUT, null)));
                } else {
                  update(request, context.version(), brokers, answer);
                }
              });
    }
  }

  private void update(
      UpdateFeatures.Request request,
      int version,
      List<Map<String, BrokerZnode.Levels>> brokers,
      Answer<UpdateFeatures.Response> answer) {
    FinalizedFeatures before = metadataCache.image().features();
    Map<String, Integer> after = new TreeMap<>(before.levels());
    List<UpdatableFeatureResult> results = new ArrayList<>();
    AdminError first = null;
    for (FeatureUpdateKey update : request.featureUpdates()) {
      AdminError outcome = apply(change(update, version), after, brokers);
      results.add(
          new UpdatableFeatureResult(update.feature(), outcome.code().code(), outcome.message()));
      if (outcome.code() != ErrorCode.NONE && first == null) {
        first = outcome;
      }
    }
    if (first != null && version >= FIRST_ALL_OR_NONE) {
      answer.send(failed(first));
    } else if (request.validateOnly() || after.equals(before.levels())) {
      answer.send(new UpdateFeatures.Response(0, ErrorCode.NONE.code(), null, results));
    } else {
      zkStores
          .featureAdmin()
          .set(
              before,
              after,
              error ->
                  answer.send(
                      new UpdateFeatures.Response(
                          0,
                          error.code(),
                          error == ErrorCode.NONE
                              ? null
                              : "Failed to write the finalized features to ZooKeeper. Retry the"
                                  + " request.",
                          error == ErrorCode.NONE ? results : List.of())));
    }
  }

  private static FeatureChange change(FeatureUpdateKey update, int version) {
    int direction =
        version >= FIRST_WITH_DIRECTION
            ? update.upgradeType()
            : update.allowDowngrade() ? DOWN : UP;
    return new FeatureChange(update.feature(), update.maxVersionLevel(), direction);
  }

  private static AdminError apply(
      FeatureChange change,
      Map<String, Integer> levels,
      List<Map<String, BrokerZnode.Levels>> brokers) {
    try {
      change.check(levels.get(change.feature()), brokers);
    } catch (RefusedException e) {
      return e.error();
    }
    if (ClusterFeatures.ALWAYS.containsKey(change.feature())) {
      // built-in features are always at this level
      return new AdminError(ErrorCode.NONE, null);
    }
    if (change.level() < 1) {
      levels.remove(change.feature());
    } else {
      levels.put(change.feature(), change.level());
    }
    return new AdminError(ErrorCode.NONE, null);
  }

  private static UpdateFeatures.Response failed(AdminError error) {
    return new UpdateFeatures.Response(0, error.code().code(), error.message(), List.of());
  }
}
