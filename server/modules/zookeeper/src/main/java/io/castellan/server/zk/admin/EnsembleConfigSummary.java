package io.castellan.server.zk.admin;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import java.util.stream.Collectors;

/**
 * The additional configuration values that an ensemble member reports in {@code conf}.
 *
 * @param clientHost the client bind address, or empty for all interfaces
 * @param self this server's {@code server.N} entry at startup
 */
public record EnsembleConfigSummary(
    String clientHost, int initLimit, int syncLimit, ServerLine self) {
  private static final int ELECTION_ALG = 3;

  /**
   * Returns the ensemble settings that end the output of the {@code conf} command. A server in
   * read-only mode omits the list of members.
   */
  String text(Membership membership, boolean readOnly) {
    ServerLine current = membership.find(self.id());
    ServerLine line = current == null ? self : current;
    return "initLimit="
        + initLimit
        + "\nsyncLimit="
        + syncLimit
        + "\nelectionAlg="
        + ELECTION_ALG
        + "\nelectionPort="
        + electionPorts(line)
        + "\nquorumPort="
        + quorumPorts(line)
        + "\npeerType="
        + (line.observer() ? 1 : 0)
        + (readOnly ? "\n" : "\nmembership: \n" + membership.text());
  }

  private static String electionPorts(ServerLine line) {
    return line.addresses().stream()
        .map(address -> Integer.toString(address.electionPort()))
        .collect(Collectors.joining("|"));
  }

  private static String quorumPorts(ServerLine line) {
    return line.addresses().stream()
        .map(address -> Integer.toString(address.quorumPort()))
        .collect(Collectors.joining("|"));
  }
}
