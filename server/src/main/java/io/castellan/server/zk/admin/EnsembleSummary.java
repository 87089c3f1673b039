package io.castellan.server.zk.admin;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import java.util.stream.Collectors;

/**
 * What a member of an ensemble tells of its configuration besides.
 *
 * @param clientHost where it listens for clients, empty for everywhere
 * @param own its line when it started
 */
public record EnsembleSummary(String clientHost, int initLimit, int syncLimit, ServerLine own) {
  private static final int ELECTION = 3;

  /** The end of the text of {@code conf}; a read-only server leaves out the membership. */
  String text(Membership membership, boolean readOnly) {
    ServerLine now = membership.find(own.id());
    ServerLine line = now == null ? own : now;
    return "initLimit="
        + initLimit
        + "\nsyncLimit="
        + syncLimit
        + "\nelectionAlg="
        + ELECTION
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
