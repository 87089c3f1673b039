package io.castellan.server.kafka.kraft.controller;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.BrokerHeartbeat;
import io.castellan.kafka.protocol.message.BrokerRegistration;
import io.castellan.kafka.protocol.message.ControllerRegistration;
import io.castellan.kafka.protocol.metadata.BrokerRegistrationChangeRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecord;
import io.castellan.kafka.protocol.metadata.MetadataRecordType;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.kafka.protocol.metadata.RegisterControllerRecord;
import io.castellan.kafka.protocol.metadata.UnregisterBrokerRecord;
import io.castellan.kafka.protocol.metadata.UnregisterControllerRecord;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.kraft.image.ImageRecords;
import io.castellan.server.kafka.kraft.image.Registrations;
import io.castellan.server.lane.Clock;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers, fences and unregisters brokers and controllers (KIP-631). */
final class ClusterControl {
  private static final Logger log = LoggerFactory.getLogger(ClusterControl.class);

  /** A pause of the controller that is shorter than this part of a session may go unnoticed. */
  private static final int CHECKS_PER_SESSION = 8;

  /** What the active controller knows of a running broker. It is not in the log. */
  private static final class Session {
    long lastContactMs;

    /**
     * Whether this controller has had a heartbeat, rather than assumed the session when it took
     * over.
     */
    boolean heard;

    long metadataOffset = -1;

    /** The offset that the others must have read before this broker may stop, or -1. */
    long shutdownOffset = -1;
  }

  private final MetadataWriter writer;
  private final ReplicationControl replication;
  private final Clock clock;
  private final int sessionTimeoutMs;
  private final Map<Integer, Session> sessions = new HashMap<>();
  private final LongAdder timeouts = new LongAdder();
  private long checkDueMs;

  ClusterControl(
      MetadataWriter writer, ReplicationControl replication, Clock clock, int sessionTimeoutMs) {
    this.writer = writer;
    this.replication = replication;
    this.clock = clock;
    this.sessionTimeoutMs = sessionTimeoutMs;
  }

  /** Gives every unfenced broker a whole session to find this controller. */
  void activate() {
    sessions.clear();
    writer.latest().cluster().brokers().keySet().forEach(this::touch);
  }

  /** Returns how many brokers have been fenced for their silence. Thread-safe. */
  long timeouts() {
    return timeouts.sum();
  }

  private Session touch(int broker) {
    Session session = sessions.computeIfAbsent(broker, id -> new Session());
    session.lastContactMs = clock.monotonicMs();
    return session;
  }

  private @Nullable RegisterBrokerRecord registration(int broker) {
    return writer.latest().brokers().get(broker);
  }

  void register(BrokerRegistration.Request request, Consumer<BrokerRegistration.Response> done) {
    int id = request.brokerId();
    RegisterBrokerRecord old = registration(id);
    KafkaAdminApiError refusal = RegistrationCheck.refusal(request, writer.latest());
    if (refusal == null
        && old != null
        && !old.incarnationId().equals(request.incarnationId())
        && mayBeRunning(old, request)) {
      refusal =
          new KafkaAdminApiError(
              ErrorCode.DUPLICATE_BROKER_REGISTRATION,
              "another process has a live session with its ID");
    }
    if (refusal != null) {
      log.warn("Refused to register a broker, because {} broker={}", refusal.message(), id);
      done.accept(new BrokerRegistration.Response(0, refusal.code().code(), -1));
      return;
    }
    if (old != null && old.incarnationId().equals(request.incarnationId())) {
      // The same process is retrying or amending its registration, and keeps its epoch and roles.
      writer.append(List.of(record(request, old.brokerEpoch(), old)));
    } else {
      // A broker vouches for its logs by naming its previous epoch. Otherwise it may have lost
      // records, and stops being an eligible leader replica (KIP-966). The new epoch is the offset
      // of the registration record, so it exceeds every earlier one.
      boolean unclean = old == null || old.brokerEpoch() != request.previousBrokerEpoch();
      sessions.remove(id);
      replication.retire(id, unclean, offset -> record(request, offset, null));
      log.info("Registered a broker broker={} cleanShutdown={}", id, !unclean);
    }
    RegisterBrokerRecord registered = registration(id);
    writer.afterCommit(error ->
        done.accept(
            new BrokerRegistration.Response(
                0,
                error.code(),
                error == ErrorCode.NONE ? requireNonNull(registered).brokerEpoch() : -1)));
  }

  /**
   * Returns whether the process behind a registration may still run. A process locks its log
   * directories and binds its ports, so one that comes with the same ones has replaced it.
   */
  private boolean mayBeRunning(RegisterBrokerRecord old, BrokerRegistration.Request request) {
    Session session = sessions.get(old.brokerId());
    if (session == null) {
      return false;
    }
    boolean samePorts = old.endPoints().equals(endpoints(request));
    boolean sameDirectories =
        old.logDirs().isEmpty()
            ? samePorts
            : !Collections.disjoint(old.logDirs(), request.logDirs());
    // A copy of a disk has the same directory ids. So once this controller has heard from the old
    // process, the ports must match too.
    return !sameDirectories || (session.heard && !samePorts);
  }

  private static List<RegisterBrokerRecord.BrokerEndpoint> endpoints(
      BrokerRegistration.Request request) {
    return request.listeners().stream()
        .map(l ->
            new RegisterBrokerRecord.BrokerEndpoint(
                l.name(), l.host(), l.port(), l.securityProtocol()))
        .toList();
  }

  /** Returns the record of a new registration, or of one that amends that of the same process. */
  private MetadataRecord record(
      BrokerRegistration.Request request, long epoch, @Nullable RegisterBrokerRecord amended) {
    return ImageRecords.broker(
        new RegisterBrokerRecord(
            request.brokerId(),
            false,
            request.incarnationId(),
            epoch,
            endpoints(request),
            request.features().stream()
                .map(f ->
                    new RegisterBrokerRecord.BrokerFeature(
                        f.name(), f.minSupportedVersion(), f.maxSupportedVersion()))
                .toList(),
            request.rack(),
            amended == null || amended.fenced(),
            amended != null && amended.inControlledShutdown(),
            amended == null || amended.logDirs().isEmpty() ? request.logDirs() : amended.logDirs(),
            amended == null ? lastCordon(request) : amended.cordonedLogDirs()),
        writer.latest().version());
  }

  /** A broker reports its cordon only when it is ready, but can get replicas while it is fenced. */
  private @Nullable List<Uuid> lastCordon(BrokerRegistration.Request request) {
    RegisterBrokerRecord old = registration(request.brokerId());
    List<Uuid> cordoned = old == null ? null : old.cordonedLogDirs();
    return cordoned == null || cordoned.isEmpty()
        ? null
        : request.logDirs().stream().filter(cordoned::contains).toList();
  }

  void heartbeat(BrokerHeartbeat.Request request, Consumer<BrokerHeartbeat.Response> done) {
    RegisterBrokerRecord broker = registration(request.brokerId());
    if (broker == null || broker.brokerEpoch() != request.brokerEpoch()) {
      // Even the refusal waits, because the record that ended this epoch may yet be lost.
      writer.afterCommit(error ->
          done.accept(
              heartbeatError(error == ErrorCode.NONE ? ErrorCode.STALE_BROKER_EPOCH : error)));
      return;
    }
    Session session = touch(request.brokerId());
    session.heard = true;
    session.metadataOffset = request.currentMetadataOffset();
    // The epoch is an offset. A broker that has applied the log up to it has seen its previous
    // process lose its roles, and only such a broker is unfenced.
    boolean caughtUp = request.currentMetadataOffset() >= broker.brokerEpoch();
    boolean hasDirectory = updateDirectories(broker, request);
    boolean mayStop =
        (request.wantShutDown() || (broker.inControlledShutdown() && !broker.fenced()))
            && (broker.fenced() || handOver(broker, session));
    if (mayStop) {
      fence(request.brokerId(), "it is shutting down");
    } else if (request.wantFence() || !hasDirectory) {
      if (!broker.fenced()) {
        fence(
            request.brokerId(),
            hasDirectory ? "it asked for that" : "all its log directories have failed");
      }
    } else if (broker.fenced() && caughtUp) {
      log.info("Unfencing a broker broker={} epoch={}", broker.brokerId(), broker.brokerEpoch());
      writer.append(List.of(Registrations.fencing(broker.brokerId(), broker.brokerEpoch(), false)));
      // After the unfencing, so that no prefix of the log has a leader on a fenced broker.
      replication.electMissingLeaders();
    }
    boolean fenced = writer.latest().cluster().broker(request.brokerId()) == null;
    writer.afterCommit(error ->
        done.accept(
            error == ErrorCode.NONE
                ? new BrokerHeartbeat.Response(0, error.code(), caughtUp, fenced, mayStop)
                : heartbeatError(error)));
  }

  static BrokerHeartbeat.Response heartbeatError(ErrorCode error) {
    return new BrokerHeartbeat.Response(0, error.code(), false, true, false);
  }

  /** Records failed and cordoned directories, and returns whether the broker has one left. */
  private boolean updateDirectories(RegisterBrokerRecord broker, BrokerHeartbeat.Request request) {
    List<Uuid> online =
        broker.logDirs().stream().filter(id -> !request.offlineLogDirs().contains(id)).toList();
    if (online.size() < broker.logDirs().size()) {
      // No record can say this: in a registration change, an empty list means no change.
      if (online.isEmpty()) {
        return false;
      }
      log.warn(
          "A broker's log directories have failed broker={} directories={}",
          broker.brokerId(),
          request.offlineLogDirs());
      replication.retire(
          broker.brokerId(),
          false,
          offset ->
              new BrokerRegistrationChangeRecord(
                  broker.brokerId(), broker.brokerEpoch(), (byte) 0, (byte) 0, online, null));
    }
    List<Uuid> reported = request.cordonedLogDirs();
    if (reported != null && writer.latest().version().hasCordonedDirs()) {
      List<Uuid> cordoned = online.stream().filter(reported::contains).toList();
      List<Uuid> known = broker.cordonedLogDirs();
      if (known == null || !Set.copyOf(known).equals(Set.copyOf(cordoned))) {
        writer.append(
            List.of(
                new BrokerRegistrationChangeRecord(
                    broker.brokerId(),
                    broker.brokerEpoch(),
                    (byte) 0,
                    (byte) 0,
                    List.of(),
                    cordoned)));
      }
    }
    return true;
  }

  /** Moves a broker's leaderships away, and returns whether every active broker has seen that. */
  private boolean handOver(RegisterBrokerRecord broker, Session session) {
    if (session.shutdownOffset < 0) {
      if (!broker.inControlledShutdown() && replication.ledBy(broker.brokerId()).isEmpty()) {
        return true;
      }
      log.info("A broker has begun its controlled shutdown broker={}", broker.brokerId());
      replication.controlledShutdown(broker.brokerId(), remaining -> {});
      session.shutdownOffset = writer.latest().offset();
    }
    return sessions.entrySet().stream()
        .allMatch(other ->
            other.getValue().metadataOffset >= session.shutdownOffset
                || !Registrations.isActive(registration(other.getKey())));
  }

  /** Ends a broker's session, and fences it unless it is fenced already. */
  void fence(int id, String reason) {
    sessions.remove(id);
    RegisterBrokerRecord broker = registration(id);
    if (broker != null && !broker.fenced()) {
      log.info("Fencing a broker, because {} broker={} epoch={}", reason, id, broker.brokerEpoch());
      replication.retire(
          id, false, offset -> Registrations.fencing(id, broker.brokerEpoch(), true));
    }
  }

  /**
   * Expires sessions, and returns the milliseconds until the next call. If this call is late, the
   * controller could not read heartbeats meanwhile, so that time does not count against a broker.
   */
  long checkSessions() {
    long nowMs = clock.monotonicMs();
    long lateMs = Math.max(0, nowMs - checkDueMs);
    for (Session session : sessions.values()) {
      session.lastContactMs = Math.min(nowMs, session.lastContactMs + lateMs);
    }
    long delayMs = Math.min(expireSessions(), sessionTimeoutMs / CHECKS_PER_SESSION + 1);
    checkDueMs = nowMs + delayMs;
    return delayMs;
  }

  /** Fences the silent brokers, and returns the milliseconds until another session can expire. */
  long expireSessions() {
    long nextMs = sessionTimeoutMs;
    for (int id : List.copyOf(sessions.keySet())) {
      long leftMs =
          requireNonNull(sessions.get(id)).lastContactMs + sessionTimeoutMs - clock.monotonicMs();
      if (leftMs < 0) {
        timeouts.increment();
        fence(id, "it has sent no heartbeat for broker.session.timeout.ms");
      } else {
        nextMs = Math.min(nextMs, leftMs);
      }
    }
    return nextMs + 1;
  }

  void unregisterBroker(int id, Consumer<KafkaAdminApiError> done) {
    RegisterBrokerRecord broker = registration(id);
    if (broker == null) {
      done.accept(
          new KafkaAdminApiError(
              ErrorCode.BROKER_ID_NOT_REGISTERED,
              "Broker ID " + id + " is not currently registered"));
      return;
    }
    sessions.remove(id);
    replication.retire(id, true, offset -> new UnregisterBrokerRecord(id, broker.brokerEpoch()));
    writer.afterCommit(error -> done.accept(new KafkaAdminApiError(error, null)));
  }

  void registerController(
      ControllerRegistration.Request request, Consumer<KafkaAdminApiError> done) {
    RegisterControllerRecord record =
        new RegisterControllerRecord(
            request.controllerId(),
            request.incarnationId(),
            request.zkMigrationReady(),
            request.listeners().stream()
                .map(l ->
                    new RegisterControllerRecord.ControllerEndpoint(
                        l.name(), l.host(), l.port(), l.securityProtocol()))
                .toList(),
            request.features().stream()
                .map(f ->
                    new RegisterControllerRecord.ControllerFeature(
                        f.name(), f.minSupportedVersion(), f.maxSupportedVersion()))
                .toList());
    if (request.listeners().stream()
        .allMatch(listener -> Registrations.isProtocol(listener.securityProtocol()))) {
      write(record, "registrations", done);
    } else {
      done.accept(
          new KafkaAdminApiError(ErrorCode.INVALID_REGISTRATION, "Unknown security protocol."));
    }
  }

  void unregisterController(int id, Consumer<KafkaAdminApiError> done) {
    if (writer.latest().controllers().containsKey(id)
        || !writer.latest().version().allows(MetadataRecordType.UNREGISTER_CONTROLLER)) {
      write(new UnregisterControllerRecord(id), "unregistration", done);
    } else {
      done.accept(
          new KafkaAdminApiError(
              ErrorCode.CONTROLLER_ID_NOT_REGISTERED,
              "Controller ID " + id + " is not currently registered."));
    }
  }

  private void write(MetadataRecord record, String purpose, Consumer<KafkaAdminApiError> done) {
    writer.write(
        List.of(record),
        error ->
            done.accept(
                new KafkaAdminApiError(
                    error,
                    error == ErrorCode.UNSUPPORTED_VERSION
                        ? "The current MetadataVersion is too old to support controller "
                            + purpose
                            + "."
                        : null)));
  }
}
