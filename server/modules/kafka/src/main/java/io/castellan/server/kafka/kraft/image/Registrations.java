package io.castellan.server.kafka.kraft.image;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.metadata.BrokerRegistrationChangeRecord;
import io.castellan.kafka.protocol.metadata.RegisterBrokerRecord;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.metadata.InactiveBrokers;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads and changes brokers' registrations, which the image keeps as their records. */
public final class Registrations {
  /** The security protocols, at the index of their ID on the wire. */
  private static final List<String> PROTOCOLS =
      List.of("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL");

  private Registrations() {}

  /** Returns the ID of a security protocol on the wire. */
  public static short protocolId(String protocol) {
    return (short) PROTOCOLS.indexOf(protocol);
  }

  /** Returns the broker as clients and other brokers see it. */
  public static BrokerImage toImage(RegisterBrokerRecord broker) {
    return new BrokerImage(
        broker.brokerId(),
        broker.brokerEpoch(),
        broker.endPoints().stream()
            .map(e ->
                new BrokerEndpoint(
                    e.name(), PROTOCOLS.get(e.securityProtocol()), e.host(), e.port()))
            .toList(),
        broker.rack());
  }

  public static boolean isProtocol(short id) {
    return id >= 0 && id < PROTOCOLS.size();
  }

  /** Returns whether the broker may lead and be in an ISR. */
  public static boolean isActive(@Nullable RegisterBrokerRecord broker) {
    return broker != null && !broker.fenced() && !broker.inControlledShutdown();
  }

  static RegisterBrokerRecord apply(
      RegisterBrokerRecord broker, BrokerRegistrationChangeRecord change) {
    return new RegisterBrokerRecord(
        broker.brokerId(),
        broker.isMigratingZkBroker(),
        broker.incarnationId(),
        broker.brokerEpoch(),
        broker.endPoints(),
        broker.features(),
        broker.rack(),
        change.fenced() == 0 ? broker.fenced() : change.fenced() > 0,
        // Only a new registration ends a controlled shutdown (KIP-841).
        broker.inControlledShutdown() || change.inControlledShutdown() > 0,
        change.logDirs().isEmpty() ? broker.logDirs() : change.logDirs(),
        change.cordonedLogDirs() == null ? broker.cordonedLogDirs() : change.cordonedLogDirs());
  }

  /** Returns the record that fences or unfences a broker. */
  public static BrokerRegistrationChangeRecord fencing(int broker, long epoch, boolean fenced) {
    return new BrokerRegistrationChangeRecord(
        broker, epoch, (byte) (fenced ? 1 : -1), (byte) 0, List.of(), null);
  }

  /** Sets the live and the inactive brokers of the cluster image. */
  static void publish(Collection<RegisterBrokerRecord> brokers, ClusterMetadataDelta delta) {
    Map<Integer, BrokerImage> live = new HashMap<>();
    Map<Integer, BrokerImage> fenced = new HashMap<>();
    Set<Integer> shuttingDown = new HashSet<>();
    Set<Integer> cordoned = new HashSet<>();
    for (RegisterBrokerRecord broker : brokers) {
      (broker.fenced() ? fenced : live).put(broker.brokerId(), toImage(broker));
      if (broker.inControlledShutdown()) {
        shuttingDown.add(broker.brokerId());
      }
      List<Uuid> closed = broker.cordonedLogDirs();
      if (closed != null && !closed.isEmpty() && closed.containsAll(broker.logDirs())) {
        cordoned.add(broker.brokerId());
      }
    }
    delta.setBrokers(live);
    delta.setInactiveBrokers(new InactiveBrokers(fenced, shuttingDown, cordoned));
  }
}
