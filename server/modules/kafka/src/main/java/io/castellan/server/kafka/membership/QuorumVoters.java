package io.castellan.server.kafka.membership;

import io.castellan.server.health.PeerReports;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The KRaft voters, as the health checks of one node see them. Thread-safe. */
public interface QuorumVoters {
  /** Returns the quorum's leader, or -1. */
  int leader();

  List<Integer> ids();

  /** Finds the voters to which this node cannot connect now. */
  CompletableFuture<Set<Long>> unreachable();

  /** Asks every voter for its report. */
  CompletableFuture<PeerReports> reports();
}
