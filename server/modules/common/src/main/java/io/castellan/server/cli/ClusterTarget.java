package io.castellan.server.cli;

import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import java.util.List;
import java.util.Map;

/**
 * The cluster that a command acts on, and its login.
 *
 * @param properties all entries of the profile or client file, some of which are secret
 * @param origin where the address came from, such as {@code profile production}
 */
public record ClusterTarget(
    List<HostPort> servers,
    KafkaClientSecurityConfig security,
    Map<String, String> properties,
    String origin) {
  /** Names the cluster for a person, without secrets. */
  @Override
  public String toString() {
    return String.join(",", servers.stream().map(HostPort::toString).toList())
        + " ("
        + origin
        + ")";
  }
}
