package io.castellan.server.kafka.kraft.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.BrokerRegistration;
import io.castellan.kafka.protocol.metadata.Feature;
import io.castellan.kafka.protocol.metadata.MetadataVersion;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.kraft.image.DirectoryIds;
import io.castellan.server.kafka.kraft.image.KraftFeatures;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.Registrations;
import io.castellan.server.kafka.metadata.FeatureRange;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Decides whether a broker may register. */
final class RegistrationCheck {
  private RegistrationCheck() {}

  /** Returns why the cluster cannot take a broker, or null if it can. */
  static @Nullable KafkaAdminApiError refusal(
      BrokerRegistration.Request request, MetadataImage image) {
    if (!request.clusterId().equals(image.cluster().clusterId())) {
      return new KafkaAdminApiError(
          ErrorCode.INCONSISTENT_CLUSTER_ID, "it belongs to cluster " + request.clusterId());
    }
    if (request.isMigratingZkBroker()) {
      return new KafkaAdminApiError(
          ErrorCode.BROKER_ID_NOT_REGISTERED, "it runs in ZooKeeper mode");
    }
    if (request.brokerId() < 0
        || !request.listeners().stream()
            .allMatch(listener -> Registrations.isProtocol(listener.securityProtocol()))) {
      return invalid("its ID or a security protocol is invalid");
    }
    KafkaAdminApiError error =
        image.version().hasDirectories() ? checkDirectories(request, image) : null;
    return error != null ? error : checkFeatures(request, image);
  }

  private static @Nullable KafkaAdminApiError checkDirectories(
      BrokerRegistration.Request request, MetadataImage image) {
    List<Uuid> directories = request.logDirs();
    if (directories.isEmpty()
        || directories.stream().anyMatch(DirectoryIds::isReserved)
        || Set.copyOf(directories).size() < directories.size()) {
      return invalid("its directory IDs are missing, reserved or repeated");
    }
    for (RegisterBrokerRecord other : image.brokers().values()) {
      if (other.brokerId() != request.brokerId()
          && !Collections.disjoint(other.logDirs(), directories)) {
        return invalid("one of its directory IDs belongs to broker " + other.brokerId());
      }
    }
    return null;
  }

  private static @Nullable KafkaAdminApiError checkFeatures(
      BrokerRegistration.Request request, MetadataImage image) {
    Map<String, FeatureRange> supported = new HashMap<>();
    request
        .features()
        .forEach(f ->
            supported.put(
                f.name(), new FeatureRange(f.minSupportedVersion(), f.maxSupportedVersion())));
    if (!supported.containsKey(MetadataVersion.FEATURE_NAME)) {
      return invalid("its features lack " + MetadataVersion.FEATURE_NAME);
    }
    // Together with FeatureControl, which checks the registrations before it changes a level, this
    // keeps every finalized level within the range of every registered broker (KIP-584).
    Set<String> features = new TreeSet<>(supported.keySet());
    features.addAll(image.cluster().features().levels().keySet());
    features.remove(Feature.KRAFT_VERSION.featureName());
    for (String feature : features) {
      if (!KraftFeatures.rangeOf(supported, feature).contains(image.level(feature))) {
        return new KafkaAdminApiError(
            ErrorCode.UNSUPPORTED_VERSION,
            "it does not support " + feature + "=" + image.level(feature));
      }
    }
    return null;
  }

  private static KafkaAdminApiError invalid(String reason) {
    return new KafkaAdminApiError(ErrorCode.INVALID_REGISTRATION, reason);
  }
}
