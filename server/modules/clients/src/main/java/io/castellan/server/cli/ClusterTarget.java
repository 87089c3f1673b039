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
    String origin,
    Source source) {
  /** How directly the user has chosen the brokers. */
  public enum Source {
    /** The command line has their addresses. */
    ADDRESS,
    /** The command line names a profile or a file that has them. */
    FILE,
    /**
     * They are those of {@link Profiles#ambient}, whose logins must go to no address from the
     * command line.
     */
    AMBIENT,
    /** Nothing names any. */
    DEFAULT
  }

  public ClusterTarget(
      List<HostPort> servers,
      KafkaClientSecurityConfig security,
      Map<String, String> properties,
      String origin) {
    this(servers, security, properties, origin, Source.ADDRESS);
  }

  /** Names the cluster for a person, without secrets. */
  @Override
  public String toString() {
    return String.join(",", servers.stream().map(HostPort::toString).toList())
        + " ("
        + origin
        + ")";
  }
}
