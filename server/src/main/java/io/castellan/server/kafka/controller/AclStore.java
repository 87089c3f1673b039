package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.acl.AccessRule;
import io.castellan.server.kafka.acl.AclTable;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourcePattern;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.znodes.AclChangeZnode;
import io.castellan.server.kafka.znodes.AclZnode;
import io.castellan.server.kafka.znodes.ZnodeFormatException;
import io.castellan.server.zkclient.ZkResult;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.message.GetData;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the cluster's ACLs from ZooKeeper, tracks changes and writes updates. Owned by the
 * controller lane; {@link #table()} and {@link #change} are thread-safe.
 *
 * <p>As with configs, a writer updates the ACL znode and then creates a change notification.
 * Notifications are watched, and the resource they name is read again. If a resource's ACLs cannot
 * be read, its previous ACLs stay in force. If it had none, all access is denied, because skipping
 * a DENY entry could grant access.
 */
public final class AclStore {
  private static final Logger log = LoggerFactory.getLogger(AclStore.class);

  /** How long a change notification is kept so that every broker sees it. */
  private static final long KEEP_MS = TimeUnit.MINUTES.toMillis(15);

  private static final List<String> NOTICES =
      List.of(AclChangeZnode.LITERAL_PARENT, AclChangeZnode.EXTENDED_PARENT);

  /** Substituted for ACLs that have never been read successfully. */
  private static final Set<AccessRule> NOBODY =
      Set.of(new AccessRule("User:*", "*", Operation.ALL, false));

  private final Znodes znodes;
  private final ClusterReader reader;
  private final Executor lane;
  private final LongSupplier wallClockMs;
  private final Map<String, Long> lastSequences = new HashMap<>();
  private final CompletableFuture<Void> known = new CompletableFuture<>();
  private boolean following;

  /** The current ACLs, from which the published snapshot is built. */
  private Map<ResourcePattern, Set<AccessRule>> lists = new HashMap<>();

  private boolean publishing;
  private volatile AclTable table = AclTable.EMPTY;

  /** The ACLs read so far by a full load, or null if no load is in progress. */
  private @Nullable Map<ResourcePattern, Set<AccessRule>> gathered;

  /** Whether a change was missed during the current load, which must then be repeated. */
  private boolean reloadPending;

  AclStore(Znodes znodes, Executor lane, LongSupplier wallClockMs) {
    this.znodes = znodes;
    this.reader = new ClusterReader(znodes);
    this.lane = lane;
    this.wallClockMs = wallClockMs;
  }

  /** Returns the latest snapshot of all ACLs. */
  public AclTable table() {
    return table;
  }

  /** Loads the ACLs and starts tracking changes. The future completes when all ACLs are loaded. */
  public CompletableFuture<Void> follow() {
    lane.execute(
        () -> {
          following = true;
          start();
        });
    return known;
  }

  /** Reloads after a session expiry, which drops all watches. */
  void onExpired() {
    if (following) {
      start();
    }
  }

  /** Creates missing parent znodes, watches the notifications and loads all ACLs. */
  private void start() {
    znodes.createAll(AclZnode.parents(), () -> watch(0, this::readAll));
  }

  /**
   * Watches the notification parents. Existing notifications are skipped because a full load
   * follows.
   */
  private void watch(int index, Runnable done) {
    if (index == NOTICES.size()) {
      done.run();
      return;
    }
    String parent = NOTICES.get(index);
    znodes.children(
        parent,
        true,
        result -> {
          if (!result.isOk()) {
            onListFailure(parent, result.error());
            return;
          }
          // Sequence numbers go back if ZooKeeper was restored or wiped.
          lastSequences.remove(parent);
          for (String name : result.get().children()) {
            lastSequences.merge(parent, AclChangeZnode.sequence(name), Math::max);
          }
          watch(index + 1, done);
        });
  }

  private void readAll() {
    Map<ResourcePattern, Set<AccessRule>> fresh = new HashMap<>();
    gathered = fresh;
    reloadPending = false;
    List<ResourcePattern> found = new ArrayList<>();
    List<ResourcePattern> parents = new ArrayList<>();
    for (ResourceType type : ResourceType.values()) {
      parents.add(new ResourcePattern(type, "", false));
      parents.add(new ResourcePattern(type, "", true));
    }
    znodes.forEach(
        parents,
        (parent, next) ->
            znodes.children(
                AclZnode.parent(parent.type(), parent.prefixed()),
                false,
                result -> {
                  if (result.isOk()) {
                    for (String name : result.get().children()) {
                      found.add(new ResourcePattern(parent.type(), name, parent.prefixed()));
                    }
                  } else if (result.error() != KeeperError.NO_NODE) {
                    onListFailure(
                        AclZnode.parent(parent.type(), parent.prefixed()), result.error());
                  }
                  next.run();
                }),
        () ->
            znodes.readAll(
                found,
                AclZnode::path,
                (pattern, read) -> set(fresh, pattern, rules(pattern, read)),
                () -> onAllRead(fresh)));
  }

  private void onAllRead(Map<ResourcePattern, Set<AccessRule>> fresh) {
    if (gathered != fresh) {
      return;
    }
    gathered = null;
    // Deleting the last ACL leaves a change notification behind; losing the data does not.
    if (fresh.isEmpty() && !lists.isEmpty() && lastSequences.isEmpty()) {
      log.error(
          "All ACLs are missing from ZooKeeper, which may have lost its data. The ACLs loaded"
              + " before stay in force, but not after a restart. Restore ZooKeeper or create them"
              + " again resources={}",
          lists.size());
    } else {
      lists = fresh;
    }
    publish(() -> known.complete(null));
    if (reloadPending) {
      readAll();
    }
  }

  /**
   * Reloads everything after an unusable change notification, because any resource may have
   * changed.
   */
  private void reload(String notification, Object reason) {
    log.warn(
        "Cannot read an ACL change notification; reloading all ACLs path={} reason={}",
        notification,
        reason);
    if (gathered == null) {
      readAll();
    } else {
      reloadPending = true;
    }
  }

  /**
   * Publishes one new snapshot for all changes queued on the lane, because a copy per change is too
   * slow with many ACLs.
   *
   * @param done runs once the snapshot is visible
   */
  private void publish(Runnable done) {
    if (!publishing) {
      publishing = true;
      lane.execute(
          () -> {
            publishing = false;
            table = AclTable.of(lists);
          });
    }
    lane.execute(done);
  }

  /**
   * Abandons a load whose listing failed. A partial result could open up the missing resources, so
   * the previous ACLs stay in force, and a broker without any does not start. After a session
   * expiry, the next session reloads.
   */
  private void onListFailure(String path, KeeperError error) {
    gathered = null;
    if (error == KeeperError.SESSION_EXPIRED) {
      return;
    }
    String problem =
        "Cannot load ACLs: listing "
            + path
            + " in ZooKeeper failed with "
            + error
            + ". Check that the broker's ZooKeeper identity may create and read this znode";
    if (!known.completeExceptionally(new MembershipException(problem))) {
      log.error("{}, then restart the broker. The ACLs loaded before stay in force", problem);
    }
  }

  /** Abandons the current load on session expiry. The next session starts another. */
  private void onFailure(KeeperError error) {
    if (error == KeeperError.SESSION_EXPIRED) {
      gathered = null;
    }
  }

  private Set<AccessRule> rules(ResourcePattern pattern, ZkResult<GetData.Response> read) {
    if (read.error() == KeeperError.NO_NODE) {
      return Set.of();
    }
    if (!read.isOk()) {
      onFailure(read.error());
      if (read.error() == KeeperError.NO_AUTH) {
        log.error(
            "ZooKeeper denied reading the ACLs of a resource. Its previous ACLs stay in force;"
                + " without any, only super users have access. Check the znode's permissions"
                + " path={}",
            AclZnode.path(pattern));
      }
      return lists.getOrDefault(pattern, NOBODY);
    }
    try {
      return AclZnode.read(AclZnode.path(pattern), read.get().data());
    } catch (ZnodeFormatException e) {
      Set<AccessRule> before = lists.get(pattern);
      if (before != null) {
        log.error(
            "Cannot parse an ACL znode, so the resource's previous ACLs stay in force. Fix or"
                + " delete the znode: {}",
            e.getMessage());
        return before;
      }
      log.error(
          "Cannot parse an ACL znode ({}). Only super users can access {} until the znode is fixed"
              + " or deleted",
          e.getMessage(),
          pattern);
      return NOBODY;
    }
  }

  /** Updates the ACLs of one resource, including in a full load that has already read it. */
  private void put(ResourcePattern pattern, Set<AccessRule> rules, Runnable done) {
    set(lists, pattern, rules);
    if (gathered != null) {
      set(gathered, pattern, rules);
    }
    publish(done);
  }

  private static void set(
      Map<ResourcePattern, Set<AccessRule>> lists, ResourcePattern pattern, Set<AccessRule> rules) {
    if (rules.isEmpty()) {
      lists.remove(pattern);
    } else {
      lists.put(pattern, rules);
    }
  }

  /** Handles a watch event and returns whether it was about ACLs. */
  boolean onEvent(String path) {
    if (!NOTICES.contains(path)) {
      return false;
    }
    reader.names(
        path,
        names -> {
          long last = lastSequences.getOrDefault(path, -1L);
          List<String> fresh = new ArrayList<>(names);
          fresh.removeIf(name -> AclChangeZnode.sequence(name) <= last);
          fresh.sort(Comparator.comparingLong(AclChangeZnode::sequence));
          for (String name : fresh) {
            lastSequences.put(path, AclChangeZnode.sequence(name));
            onNotice(path + "/" + name);
          }
          purge(path, names);
        });
    return true;
  }

  private void onNotice(String path) {
    znodes.read(
        path,
        false,
        result -> {
          if (!result.isOk()) {
            if (result.error() != KeeperError.SESSION_EXPIRED) {
              reload(path, result.error());
            }
            return;
          }
          ResourcePattern pattern = AclChangeZnode.read(path, result.get().data());
          if (pattern == null) {
            reload(path, "unknown format");
          } else {
            znodes.read(
                AclZnode.path(pattern),
                false,
                read -> {
                  log.info("Processing ACL change notification resource={}", pattern);
                  put(pattern, rules(pattern, read), () -> {});
                });
          }
        });
  }

  private void purge(String parent, Set<String> names) {
    long oldest = wallClockMs.getAsLong() - KEEP_MS;
    for (String name : names) {
      String path = parent + "/" + name;
      znodes.exists(
          path,
          false,
          result -> {
            if (result.isOk() && result.get().stat().ctimeMs() < oldest) {
              znodes.delete(path, ignored -> {});
            }
          });
    }
  }

  /**
   * Updates the ACLs of one resource and notifies all brokers.
   *
   * @param updater maps the current entries to the new ones; may run more than once
   * @param done receives {@code NONE} or the error
   */
  public void change(
      ResourcePattern pattern, UnaryOperator<Set<AccessRule>> change, Consumer<ErrorCode> done) {
    lane.execute(() -> changeOnLane(pattern, change, null, done));
  }

  /**
   * Reads, updates and conditionally writes the ACLs, retrying on conflicts.
   *
   * @param attempted the entries of the write that conflicted, which may have been applied if its
   *     response was lost and it was retried
   */
  private void changeOnLane(
      ResourcePattern pattern,
      UnaryOperator<Set<AccessRule>> change,
      @Nullable Set<AccessRule> written,
      Consumer<ErrorCode> done) {
    String path = AclZnode.path(pattern);
    znodes.read(
        path,
        false,
        result -> {
          if (!result.isOk() && result.error() != KeeperError.NO_NODE) {
            done.accept(Unwritten.error(result.error()));
            return;
          }
          Set<AccessRule> before;
          try {
            before = result.isOk() ? AclZnode.read(path, result.get().data()) : Set.of();
          } catch (ZnodeFormatException e) {
            log.error(
                "Cannot update ACLs because their znode cannot be parsed. Fix or delete it: {}",
                e.getMessage());
            done.accept(ErrorCode.UNKNOWN_SERVER_ERROR);
            return;
          }
          if (before.equals(written)) {
            tell(pattern, before, done);
            return;
          }
          Set<AccessRule> after = change.apply(new LinkedHashSet<>(before));
          if (after.equals(before)) {
            done.accept(ErrorCode.NONE);
            return;
          }
          Consumer<KeeperError> outcome =
              error -> {
                switch (error) {
                  case OK -> tell(pattern, after, done);
                  // A concurrent update won, so retry on top of it.
                  case BAD_VERSION, NODE_EXISTS, NO_NODE ->
                      changeOnLane(pattern, change, after, done);
                  default -> done.accept(Unwritten.error(error));
                }
              };
          if (!result.isOk()) {
            znodes.create(
                path,
                AclZnode.write(after),
                CreateMode.PERSISTENT,
                created -> outcome.accept(created.error()));
          } else if (after.isEmpty()) {
            znodes.delete(path, result.get().stat().version(), outcome);
          } else {
            znodes.write(
                path,
                AclZnode.write(after),
                result.get().stat().version(),
                set -> outcome.accept(set.error()));
          }
        });
  }

  private void tell(ResourcePattern pattern, Set<AccessRule> after, Consumer<ErrorCode> done) {
    znodes.create(
        AclChangeZnode.prefix(pattern),
        AclChangeZnode.write(pattern),
        CreateMode.PERSISTENT_SEQUENTIAL,
        told -> {
          put(pattern, after, () -> done.accept(Unwritten.error(told.error())));
        });
  }
}
