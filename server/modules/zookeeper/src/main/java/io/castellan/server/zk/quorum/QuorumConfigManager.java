package io.castellan.server.zk.quorum;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import io.castellan.server.fault.Fault;
import io.castellan.server.zk.pipeline.ZkWritePipeline;
import io.castellan.server.zk.quorum.election.QuorumElectionAddresses;
import io.castellan.server.zk.store.ZkDynamicConfigFileWriter;
import io.castellan.server.zk.zab.ZabAction;
import io.castellan.server.zk.zab.Zxid;
import io.castellan.server.zk.zab.quorum.QuorumConfigTracker;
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
final class QuorumConfigManager {
  private static final Logger log = LoggerFactory.getLogger(QuorumConfigManager.class);

  private final ZkWritePipeline pipeline;
  private final QuorumConfigTracker quorumConfig;
  private final long serverId;
  private final boolean admitsUnlistedObservers;
  private final @Nullable ZkDynamicConfigFileWriter files;
  private final QuorumElectionAddresses electionAddresses;
  private Consumer<ServerLine> onLocalServerLine = line -> {};
  private String lastRejectedText = "";

  QuorumConfigManager(ZkWritePipeline pipeline, QuorumPeerConfig config) {
    this.pipeline = pipeline;
    this.quorumConfig = config.quorumConfig();
    this.serverId = config.serverId();
    this.admitsUnlistedObservers = config.admitsUnlistedObservers();
    this.files = config.files();
    this.electionAddresses = config.electionAddresses();
    electionAddresses.update(quorumConfig.active(), quorumConfig.lastSeen());
  }

  void onLocalServerLine(Consumer<ServerLine> listener) {
    onLocalServerLine = listener;
  }

  /**
   * Returns whether this server is an observer. A server that is absent from the config is a
   * non-voting follower.
   */
  boolean isObserver() {
    ServerLine localServer = quorumConfig.active().find(serverId);
    return localServer != null && localServer.observer();
  }

  /**
   * Returns a server's quorum addresses, or an empty list if it is unknown. They are unresolved, so
   * each attempt repeats the DNS lookup.
   */
  List<InetSocketAddress> quorumAddresses(long id) {
    ServerLine line = quorumConfig.active().find(id);
    if (line == null) {
      line = quorumConfig.lastSeen().find(id);
    }
    return line == null
        ? List.of()
        : line.addresses().stream()
            .map(a -> InetSocketAddress.createUnresolved(a.host(), a.quorumPort()))
            .toList();
  }

  /**
   * Returns the addresses that this learner tries, in order, when it connects to sync. If {@code
   * observerMasterPort} is set, an observer tries the followers before the leader.
   *
   * @param rotation how far to rotate the list of followers, which determines the follower that is
   *     tried first
   */
  List<InetSocketAddress> learnerMasterAddresses(
      long leader, int observerMasterPort, int rotation) {
    List<InetSocketAddress> addresses = new ArrayList<>();
    if (isObserver() && observerMasterPort > 0) {
      for (ServerLine server : quorumConfig.active().servers()) {
        if (!server.observer() && server.id() != leader) {
          String host = server.addresses().get(0).host();
          addresses.add(InetSocketAddress.createUnresolved(host, observerMasterPort));
        }
      }
      Collections.rotate(addresses, rotation);
    }
    addresses.addAll(quorumAddresses(leader));
    return addresses;
  }

  /**
   * Returns the reason to reject a learner, or null. With reconfig enabled, unknown servers are
   * accepted because they may be about to join. Admission gives no vote: quorums count only the
   * voters of the config.
   */
  @Nullable String rejectionReason(long id, boolean observer) {
    if (id == serverId) {
      return Fault.OWN_SERVER_ID.text("learner", id);
    }
    boolean mayBeUnlisted =
        quorumConfig.isReconfigEnabled() || (observer && admitsUnlistedObservers);
    return mayBeUnlisted || quorumConfig.active().find(id) != null
        ? null
        : "server " + id + " is not in the ensemble config";
  }

  /**
   * Parses the config in an election notification (ZOOKEEPER-107).
   *
   * @param text the config, null from a 3.4 server
   * @return the config if it is valid and newer than the active one, otherwise null
   */
  @Nullable Membership parseIfNewer(@Nullable String text) {
    if (!quorumConfig.isReconfigEnabled()
        || text == null
        || text.isEmpty()
        || text.equals(configText())) {
      return null;
    }
    try {
      Membership received = Membership.parseFromPeer(text);
      if (received.version() <= quorumConfig.active().version()) {
        return null;
      }
      if (received.canDecide()) {
        return received;
      }
      logRejected(text, "no quorum is possible with these voters");
    } catch (ConfigException e) {
      logRejected(text, String.valueOf(e.getMessage()));
    }
    return null;
  }

  /**
   * Logs a warning about an invalid config in an election notification. Repeats of the same config
   * are not logged.
   */
  private void logRejected(String text, String reason) {
    if (!text.equals(lastRejectedText)) {
      lastRejectedText = text;
      log.warn("Ignoring an invalid ensemble config in an election notification: {}", reason);
    }
  }

  /** Returns the text of the active config, as sent to other servers. */
  String configText() {
    return quorumConfig.active().text();
  }

  /**
   * Starts writing a proposed or newly activated ensemble config to disk, as requested by a Zab
   * action. The {@code next} callback runs once the config is durable.
   */
  void begin(ZabAction action, Runnable next) {
    electionAddresses.update(quorumConfig.active(), quorumConfig.lastSeen());
    if (action instanceof ZabAction.WriteNextConfig proposal) {
      persist(writer -> writer.writeProposed(proposal.next()), next);
    } else if (action instanceof ZabAction.ActivateConfig activation) {
      Membership active = activation.active();
      log.info(
          "Activated ensemble config version={} servers={}",
          Zxid.hex(active.version()),
          active.servers().stream().map(ServerLine::id).toList());
      ServerLine localServer = active.find(serverId);
      boolean noReconfigPending = !quorumConfig.isReconfigPending();
      if (localServer != null) {
        onLocalServerLine.accept(localServer);
      }
      boolean clientPortInServerLine = localServer != null && localServer.client() != null;
      persist(writer -> writer.activate(active, noReconfigPending, clientPortInServerLine), next);
    }
  }

  private void persist(Consumer<ZkDynamicConfigFileWriter> write, Runnable next) {
    ZkDynamicConfigFileWriter writer = files;
    pipeline.onLogLane(
        () -> {
          if (writer != null) {
            write.accept(writer);
          }
          return () -> {};
        },
        next);
  }
}
