package io.castellan.server.zk.peer.quorum;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.zk.ensemble.Step;
import io.castellan.server.zk.ensemble.Zxid;
import io.castellan.server.zk.ensemble.quorum.Roster;
import io.castellan.server.zk.peer.Ensemble;
import io.castellan.server.zk.peer.election.ElectionAddresses;
import io.castellan.server.zk.store.MembershipFiles;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Persists and applies a quorum peer's config changes, and looks up servers in the current config.
 * Owned by the ensemble lane.
 */
final class MemberRoster {
  private static final Logger log = LoggerFactory.getLogger(MemberRoster.class);

  private final Ensemble ensemble;
  private final Roster roster;
  private final long serverId;
  private final @Nullable MembershipFiles files;
  private final ElectionAddresses electionAddresses;
  private Consumer<ServerLine> onOwnLine = line -> {};
  private String refused = "";

  /**
   * Creates the manager.
   *
   * @param files null if there is no config file to update
   */
  MemberRoster(
      Ensemble ensemble,
      Roster roster,
      long serverId,
      @Nullable MembershipFiles files,
      ElectionAddresses electionAddresses) {
    this.ensemble = ensemble;
    this.roster = roster;
    this.serverId = serverId;
    this.files = files;
    this.electionAddresses = electionAddresses;
    electionAddresses.know(roster.active(), roster.lastSeen());
  }

  void onOwnLine(Consumer<ServerLine> then) {
    onOwnLine = then;
  }

  /**
   * Returns whether this server is an observer. A server that is absent from the config is a
   * non-voting follower.
   */
  boolean observes() {
    ServerLine own = roster.active().find(serverId);
    return own != null && own.observer();
  }

  /**
   * Returns a server's quorum addresses, or an empty list if it is unknown. They are unresolved, so
   * each attempt repeats the DNS lookup.
   */
  List<InetSocketAddress> quorumAddresses(long id) {
    ServerLine line = roster.active().find(id);
    if (line == null) {
      line = roster.lastSeen().find(id);
    }
    return line == null
        ? List.of()
        : line.addresses().stream()
            .map(a -> InetSocketAddress.createUnresolved(a.host(), a.quorumPort()))
            .toList();
  }

  /**
   * Returns the addresses to sync from, in order. An observer tries the followers first if {@code
   * observerMasterPort} is set; the leader comes last.
   *
   * @param turn rotates the list of followers
   */
  List<InetSocketAddress> leadersFor(long leader, int observerMasterPort, int turn) {
    List<InetSocketAddress> addresses = new ArrayList<>();
    if (observes() && observerMasterPort > 0) {
      for (ServerLine server : roster.active().servers()) {
        if (!server.observer() && server.id() != leader) {
          String host = server.addresses().get(0).host();
          addresses.add(InetSocketAddress.createUnresolved(host, observerMasterPort));
        }
      }
      Collections.rotate(addresses, turn);
    }
    addresses.addAll(quorumAddresses(leader));
    return addresses;
  }

  /**
   * Returns the reason to reject a learner, or null. With reconfig enabled, unknown servers are
   * accepted because they may be about to join.
   */
  @Nullable String objectionTo(long id) {
    if (id == serverId) {
      return "the learner's myid duplicates this server's ID "
          + id
          + "; give each server a unique myid";
    }
    return roster.isChangeable() || roster.active().find(id) != null
        ? null
        : "server " + id + " is not in the ensemble config";
  }

  /**
   * Parses the config in an election notification (ZOOKEEPER-107).
   *
   * @param text the config, null from a 3.4 server
   * @return the config if it is valid and newer than the active one, otherwise null
   */
  @Nullable Membership newer(@Nullable String text) {
    if (!roster.isChangeable() || text == null || text.isEmpty() || text.equals(known())) {
      return null;
    }
    try {
      Membership theirs = Membership.parse(text);
      if (theirs.version() <= roster.active().version()) {
        return null;
      }
      if (theirs.canDecide()) {
        return theirs;
      }
      refuse(text, "no quorum is possible with these voters");
    } catch (ConfigException e) {
      refuse(text, String.valueOf(e.getMessage()));
    }
    return null;
  }

  /** Logs a rejected config once, although notifications repeat it. */
  private void refuse(String text, String why) {
    if (!text.equals(refused)) {
      refused = text;
      log.warn("Ignoring an invalid ensemble config in an election notification: {}", why);
    }
  }

  /** Returns the text of the active config, as sent to other servers. */
  String known() {
    return roster.active().text();
  }

  /** Starts a step that persists a config. The next step runs once the config is durable. */
  void begin(Step step, Runnable next) {
    electionAddresses.know(roster.active(), roster.lastSeen());
    if (step instanceof Step.KeepProposal proposal) {
      onDisk(to -> to.keepProposal(proposal.next()), next);
    } else if (step instanceof Step.Activate activation) {
      Membership active = activation.active();
      log.info(
          "Activated ensemble config version={} servers={}",
          Zxid.hex(active.version()),
          active.servers().stream().map(ServerLine::id).toList());
      ServerLine own = active.find(serverId);
      boolean last = !roster.isChanging();
      if (own != null) {
        onOwnLine.accept(own);
      }
      boolean portInLine = own != null && own.client() != null;
      onDisk(to -> to.activate(active, last, portInLine), next);
    }
  }

  private void onDisk(Consumer<MembershipFiles> write, Runnable next) {
    MembershipFiles to = files;
    ensemble.onLogLane(
        () -> {
          if (to != null) {
            write.accept(to);
          }
          return () -> {};
        },
        next);
  }
}
