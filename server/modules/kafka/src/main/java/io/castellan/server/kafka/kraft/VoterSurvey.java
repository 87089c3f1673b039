package io.castellan.server.kafka.kraft;

import io.castellan.server.config.HostPort;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.kafka.kraft.client.ControllerFinder;
import io.castellan.server.kafka.membership.QuorumVoters;
import io.castellan.server.kafka.raft.core.Voter;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import io.castellan.server.net.PortProbe;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Tests the links of the quorum. Raft uses only those to the leader, so a broken link between two
 * followers would go unnoticed until they have to elect the next one.
 */
record VoterSurvey(KraftSettings settings, ControllerFinder controllers, PortProbe ports)
    implements QuorumVoters {
  private static final int MAX_RESPONSE_BYTES = 1 << 20;

  @Override
  public int leader() {
    return controllers.raft().leader().leaderId();
  }

  @Override
  public List<Integer> ids() {
    return controllers.raft().voters().ids();
  }

  @Override
  public CompletableFuture<Set<Long>> unreachable() {
    Map<Integer, CompletableFuture<Boolean>> tests = new HashMap<>();
    others().forEach((id, address) -> tests.put(id, ports.isOpen(address.host(), address.port())));
    return PortProbe.failing(tests);
  }

  /** Returns the report of this node's controller. */
  CompletableFuture<PeerReports> ownReport() {
    String fault = controllers.raft().isDiskFull() ? diskFull() : "";
    return unreachable()
        .thenApply(
            ids -> PeerReports.of(List.of(PeerReport.ofVoter(settings.nodeId(), ids, fault))));
  }

  String diskFull() {
    return new LocalFault(LocalFault.Kind.METADATA_FULL, settings.metadataDir()).toString();
  }

  @Override
  public CompletableFuture<PeerReports> reports() {
    var config =
        new BrokerClientConfig(
            "health-" + settings.nodeId(),
            ReportCalls.TIMEOUT_MS,
            ReportCalls.TIMEOUT_MS,
            MAX_RESPONSE_BYTES);
    List<CompletableFuture<PeerReports>> reports = new ArrayList<>();
    if (ids().contains(settings.nodeId())) {
      reports.add(ownReport());
    }
    others()
        .forEach((id, address) ->
            reports.add(
                ReportCalls.askOnce(controllers.clients().apply(address, config), id)
                    .exceptionally(failure -> PeerReports.of(List.of(PeerReport.silent(id))))));
    return CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            done -> PeerReports.merge(reports.stream().map(CompletableFuture::join).toList()));
  }

  private Map<Integer, HostPort> others() {
    Map<Integer, HostPort> addresses = new HashMap<>();
    for (Voter voter : controllers.raft().voters().voters()) {
      HostPort address = voter.endpoints().get(settings.controllerListener());
      if (address != null && voter.id() != settings.nodeId()) {
        addresses.put(voter.id(), address);
      }
    }
    return addresses;
  }
}
