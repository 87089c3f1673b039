package io.castellan.server.kafka.metadata;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The brokers of a KRaft cluster that are registered, but are not fully in service.
 *
 * @param fenced the brokers that clients do not see, by ID
 * @param shuttingDown the brokers in controlled shutdown, which may neither lead nor join an ISR
 * @param cordoned the brokers whose log directories all refuse new replicas (KIP-1066)
 */
public record InactiveBrokers(
    Map<Integer, BrokerImage> fenced, Set<Integer> shuttingDown, Set<Integer> cordoned) {
  /** The inactive brokers in ZooKeeper mode, where a broker is either live or unknown. */
  public static final InactiveBrokers NONE = new InactiveBrokers(Map.of(), Set.of(), Set.of());

  public InactiveBrokers {
    fenced = Collections.unmodifiableMap(new TreeMap<>(fenced));
    shuttingDown = Set.copyOf(shuttingDown);
    cordoned = Set.copyOf(cordoned);
  }
}
