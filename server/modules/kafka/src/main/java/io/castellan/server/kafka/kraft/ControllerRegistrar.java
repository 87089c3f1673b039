package io.castellan.server.kafka.kraft;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.message.ControllerRegistration;
import io.castellan.kafka.protocol.metadata.MetadataRecordType;
import io.castellan.kafka.protocol.metadata.RegisterControllerRecord;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.ListenerSecurity;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.kraft.image.KraftFeatures;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.kraft.image.Registrations;
import io.castellan.server.lane.Lane;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Keeps this controller's endpoints and features in the metadata log (KIP-919). Owned by the node's
 * lane.
 */
final class ControllerRegistrar {
  private static final int RETRY_MS = 1_000;

  private final ControllerRegistration.Request request;
  private final Supplier<MetadataImage> image;
  private final ControllerChannel channel;
  private final Lane lane;
  private boolean busy;

  ControllerRegistrar(
      KraftSettings settings,
      Map<String, HostPort> endpoints,
      Supplier<MetadataImage> image,
      ControllerChannel channel,
      Lane lane) {
    this.request =
        new ControllerRegistration.Request(
            settings.nodeId(),
            UuidGenerator.next(),
            false,
            endpoints.entrySet().stream()
                .map(e ->
                    new ControllerRegistration.Request.Listener(
                        e.getKey(),
                        e.getValue().host(),
                        e.getValue().port(),
                        protocol(settings, e.getKey())))
                .toList(),
            KraftFeatures.SUPPORTED.entrySet().stream()
                .map(f ->
                    new ControllerRegistration.Request.Feature(
                        f.getKey(), (short) f.getValue().min(), (short) f.getValue().max()))
                .toList());
    this.image = image;
    this.channel = channel;
    this.lane = lane;
  }

  private static short protocol(KraftSettings settings, String listener) {
    ListenerSecurity security = requireNonNull(settings.listeners().security().get(listener));
    return Registrations.protocolId(
        (security.sasl() == null ? "" : "SASL_") + (security.tls() == null ? "PLAINTEXT" : "SSL"));
  }

  /** Registers unless the log has this process's registration. */
  void check() {
    MetadataImage current = image.get();
    RegisterControllerRecord known = current.controllers().get(request.controllerId());
    if (!busy
        && current.version().allows(MetadataRecordType.REGISTER_CONTROLLER)
        && (known == null || !known.incarnationId().equals(request.incarnationId()))) {
      busy = true;
      channel.send(
          ControllerRegistration.Response.class,
          (version, versions) -> request,
          ControllerRegistration.Response::errorCode,
          RETRY_MS,
          response -> checkLater(),
          failure -> checkLater());
    }
  }

  private void checkLater() {
    lane.schedule(
        RETRY_MS,
        () -> {
          busy = false;
          check();
        });
  }
}
