package io.castellan.server.zk.quorum;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import io.castellan.server.net.PortProbe;
import io.castellan.server.net.PortProbe.Outcome;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Tests this server's links to the voters. Zab uses only those to the leader, so a broken link
 * between two followers would go unnoticed until they have to elect the next one. Thread-safe.
 */
record VoterLinks(long self, PortProbe ports) {
  CompletableFuture<PeerReports> report(Membership membership, long leader) {
    return failing(membership, leader, outcome -> outcome != Outcome.SILENT)
        .thenCombine(
            failing(membership, leader, outcome -> outcome == Outcome.OPEN),
            (unreachable, notOpen) -> {
              Set<Long> refusing = new HashSet<>(notOpen);
              refusing.removeAll(unreachable);
              return new PeerReport(self, true, Set.of(), unreachable, refusing, Set.of(), "", 0);
            })
        .thenApply(report -> PeerReports.of(List.of(report)));
  }

  /**
   * Finds the voters that fail a test. Calls at the same time share their probes.
   *
   * @param passes judges the quorum port
   */
  private CompletableFuture<Set<Long>> failing(
      Membership membership, long leader, Predicate<Outcome> passes) {
    Map<Long, CompletableFuture<Boolean>> tests = new HashMap<>();
    for (ServerLine server : membership.servers()) {
      if (server.id() != self && !server.observer()) {
        tests.put(server.id(), reaches(server, server.id() == leader, passes));
      }
    }
    return PortProbe.failing(tests);
  }

  /** One working address is enough, and the others are not waited for. */
  private CompletableFuture<Boolean> reaches(
      ServerLine server, boolean leads, Predicate<Outcome> passes) {
    CompletableFuture<Boolean> any = new CompletableFuture<>();
    var _ =
        CompletableFuture.allOf(
                server.addresses().stream()
                    .map(address -> reaches(address, leads, passes))
                    .map(test -> test.thenApply(works -> works && any.complete(true)))
                    .toArray(CompletableFuture<?>[]::new))
            .thenRun(() -> any.complete(false));
    return any;
  }

  /** The leader's quorum port is in use, and Apache's would log an error for each test. */
  private CompletableFuture<Boolean> reaches(
      ServerLine.Address address, boolean leads, Predicate<Outcome> passes) {
    if (address.electionPort() == 0) {
      return ports.isOpen(address.host(), address.quorumPort());
    }
    CompletableFuture<Outcome> quorumPort =
        leads ? completedFuture(Outcome.OPEN) : ports.probe(address.host(), address.quorumPort());
    return ports
        .isOpen(address.host(), address.electionPort())
        .thenCombine(quorumPort, (isOpen, other) -> isOpen && passes.test(other));
  }
}
