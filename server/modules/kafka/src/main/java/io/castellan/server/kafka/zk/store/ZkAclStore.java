package io.castellan.server.kafka.zk.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.KafkaAclSnapshot;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.store.AclStore;
import io.castellan.server.kafka.zk.data.AclChangeNotificationZnode;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.kafka.zk.data.ResourceAclZnode;
import io.castellan.server.zkclient.ZkOperationResult;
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
 * controller lane; {@link #snapshot()} and {@link #update} are thread-safe.
 *
 * <p>A writer updates a resource's ACL znode and then creates a change notification. Brokers watch
 * the notifications and reread the ACLs of the named resource. If those ACLs cannot be read, the
 * previous ones stay in force. If there are no previous ones, all access to the resource is denied,
 * because the unreadable ACLs may contain a DENY entry.
 */
public final class ZkAclStore implements AclStore {
  private static final Logger log = LoggerFactory.getLogger(ZkAclStore.class);

  /** How long a change notification is kept so that every broker sees it. */
  private static final long NOTIFICATION_RETENTION_MS = TimeUnit.MINUTES.toMillis(15);

  private static final List<String> NOTIFICATION_PARENTS =
      List.of(
          AclChangeNotificationZnode.LITERAL_PARENT, AclChangeNotificationZnode.EXTENDED_PARENT);

  /**
   * The deny-all entries that are used for a resource whose ACLs have never been read successfully.
   */
  private static final Set<KafkaAclEntry> DENY_ALL =
      Set.of(new KafkaAclEntry("User:*", "*", KafkaAclOperation.ALL, false));

  private static final int RESOURCE_BYTES = 320;
  private static final int ENTRY_BYTES = 200;

  private final RetryingZkClient znodes;
  private final KafkaClusterZnodeReader reader;
  private final Executor lane;
  private final Scope state;
  private final Account account;
  private final LongSupplier wallClockMs;
  private final Map<String, Long> lastSequences = new HashMap<>();
  private final CompletableFuture<Void> initialLoad = new CompletableFuture<>();
  private boolean watching;

  /** The current ACLs. Other threads read an immutable snapshot that is built from this map. */
  private Map<ResourcePattern, Set<KafkaAclEntry>> acls = new HashMap<>();

  private boolean publishScheduled;
  private volatile KafkaAclSnapshot snapshot = KafkaAclSnapshot.EMPTY;

  /** The ACLs read so far by a full load, or null if no load is in progress. */
  private @Nullable Map<ResourcePattern, Set<KafkaAclEntry>> loading;

  /**
   * Whether an ACL change notification was missed during the current full load, in which case the
   * load must be repeated.
   */
  private boolean reloadPending;

  public ZkAclStore(RetryingZkClient znodes, Executor lane, Scope state, LongSupplier wallClockMs) {
    this.state = state;
    this.account = state.open(StateKind.ACLS);
    this.znodes = znodes;
    this.reader = new KafkaClusterZnodeReader(znodes);
    this.lane = lane;
    this.wallClockMs = wallClockMs;
  }

  @Override
  public KafkaAclSnapshot snapshot() {
    return snapshot;
  }

  /** Loads the ACLs and starts tracking changes. The future completes when all ACLs are loaded. */
  public CompletableFuture<Void> loadAndWatch() {
    lane.execute(() -> {
      watching = true;
      start();
    });
    return initialLoad;
  }

  /**
   * Reloads the ACLs after the ZooKeeper session has expired, because an expiry drops all watches.
   */
  public void onExpired() {
    if (watching) {
      start();
    }
  }

  /** Creates missing parent znodes, watches for ACL change notifications and loads all ACLs. */
  private void start() {
    znodes.createAll(ResourceAclZnode.parents(), () -> watch(0, this::loadAll));
  }

  /**
   * Sets watches on the parent znodes of the ACL change notifications. Existing notifications are
   * skipped, because a full load of the ACLs follows.
   */
  private void watch(int index, Runnable done) {
    if (index == NOTIFICATION_PARENTS.size()) {
      done.run();
      return;
    }
    String parent = NOTIFICATION_PARENTS.get(index);
    znodes.children(
        parent,
        true,
        result -> {
          if (!result.isOk()) {
            onListFailure(parent, result.error());
            return;
          }
          // Forget the last seen notification sequence number, because the numbers start lower
          // again if ZooKeeper was restored or wiped.
          lastSequences.remove(parent);
          for (String name : result.get().children()) {
            lastSequences.merge(parent, AclChangeNotificationZnode.sequence(name), Math::max);
          }
          watch(index + 1, done);
        });
  }

  private void loadAll() {
    Map<ResourcePattern, Set<KafkaAclEntry>> loaded = new HashMap<>();
    loading = loaded;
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
                ResourceAclZnode.parent(parent.type(), parent.prefixed()),
                false,
                result -> {
                  if (result.isOk()) {
                    for (String name : result.get().children()) {
                      found.add(new ResourcePattern(parent.type(), name, parent.prefixed()));
                    }
                  } else if (result.error() != KeeperError.NO_NODE) {
                    onListFailure(
                        ResourceAclZnode.parent(parent.type(), parent.prefixed()), result.error());
                  }
                  next.run();
                }),
        () ->
            znodes.readAll(
                found,
                ResourceAclZnode::path,
                (pattern, read) -> set(loaded, pattern, parseAcls(pattern, read)),
                () -> onLoadComplete(loaded)));
  }

  @SuppressWarnings("ReferenceEquality") // A later load may have equal ACLs.
  private void onLoadComplete(Map<ResourcePattern, Set<KafkaAclEntry>> loaded) {
    if (loading != loaded) {
      return;
    }
    loading = null;
    // If ACLs were cached but ZooKeeper now has neither ACLs nor change notifications, it may have
    // lost its data. A deliberate deletion of all ACLs would have left a notification.
    if (loaded.isEmpty() && !acls.isEmpty() && lastSequences.isEmpty()) {
      log.error(
          "All ACLs are missing from ZooKeeper, which may have lost its data. The cached ACLs stay"
              + " in force until the broker restarts. Restore ZooKeeper's data or create the ACLs"
              + " again resourceCount={}",
          acls.size());
    } else {
      acls = loaded;
      account.set(0);
      loaded.forEach((pattern, entries) -> account.add(heapBytes(pattern, entries)));
    }
    publish(() -> initialLoad.complete(null));
    if (reloadPending) {
      loadAll();
    }
  }

  /**
   * Reloads all ACLs after a change notification could not be read or parsed, because it is then
   * unknown which resource changed.
   */
  private void reload(String notification, Object reason) {
    log.warn(
        "Cannot read an ACL change notification; reloading all ACLs path={} reason={}",
        notification,
        reason);
    if (loading == null) {
      loadAll();
    } else {
      reloadPending = true;
    }
  }

  /**
   * Schedules a rebuild of the immutable ACL snapshot, unless one is already scheduled. Several ACL
   * changes thus share one rebuild, which is slow when there are many ACLs.
   *
   * @param done runs once the new snapshot is visible
   */
  private void publish(Runnable done) {
    if (!publishScheduled) {
      publishScheduled = true;
      lane.execute(() -> {
        publishScheduled = false;
        snapshot = KafkaAclSnapshot.of(acls);
      });
    }
    lane.execute(done);
  }

  /**
   * Abandons loading the ACLs after a getChildren request has failed, because a partial result
   * could leave resources unprotected. The previous ACLs stay in force; if this is the initial
   * load, startup fails. If the session has expired, the next session loads the ACLs again.
   */
  private void onListFailure(String path, KeeperError error) {
    loading = null;
    if (error == KeeperError.SESSION_EXPIRED) {
      return;
    }
    String problem =
        "Cannot load ACLs: listing "
            + path
            + " in ZooKeeper failed with "
            + error
            + ". Check that the broker's ZooKeeper identity may create and read this znode";
    if (!initialLoad.completeExceptionally(new BrokerClusterJoinException(problem))) {
      log.error(
          "Failed to reload ACLs from ZooKeeper; the cached ACLs stay in force. Check that the"
              + " broker's ZooKeeper identity may create and read this znode, then restart the"
              + " broker path={} error={}",
          path,
          error);
    }
  }

  /**
   * Abandons loading the ACLs if the ZooKeeper session has expired. The next session loads them
   * again.
   */
  private void onReadFailure(KeeperError error) {
    if (error == KeeperError.SESSION_EXPIRED) {
      loading = null;
    }
  }

  private Set<KafkaAclEntry> parseAcls(
      ResourcePattern pattern, ZkOperationResult<GetData.Response> read) {
    if (read.error() == KeeperError.NO_NODE) {
      return Set.of();
    }
    if (!read.isOk()) {
      onReadFailure(read.error());
      if (read.error() == KeeperError.NO_AUTH) {
        log.error(
            "ZooKeeper denied this broker read access to a Kafka ACL znode. The resource keeps its"
                + " cached ACLs; if it has none, only super users can access it. Check the znode's"
                + " permissions path={}",
            ResourceAclZnode.path(pattern));
      }
      return acls.getOrDefault(pattern, DENY_ALL);
    }
    try {
      return ResourceAclZnode.decode(ResourceAclZnode.path(pattern), read.get().data());
    } catch (MalformedKafkaZnodeException e) {
      Set<KafkaAclEntry> before = acls.get(pattern);
      if (before != null) {
        log.error(
            "Cannot parse an ACL znode, so the resource's previous ACLs stay in force. Correct the znode; deleting it drops these ACLs, including those that deny: {}",
            e.getMessage());
        return before;
      }
      log.error(
          "Cannot parse an ACL znode ({}). Only super users can access {} until the znode is fixed"
              + " or deleted",
          e.getMessage(),
          pattern);
      return DENY_ALL;
    }
  }

  /**
   * Updates the cached ACLs of one resource. If a full load is in progress, the update is also
   * applied to that load's partial result, so that it is not lost when the load completes.
   */
  private void put(ResourcePattern pattern, Set<KafkaAclEntry> entries, Runnable done) {
    account.add(
        heapBytes(pattern, entries) - heapBytes(pattern, acls.getOrDefault(pattern, Set.of())));
    set(acls, pattern, entries);
    if (loading != null) {
      set(loading, pattern, entries);
    }
    publish(done);
  }

  private static long heapBytes(ResourcePattern pattern, Set<KafkaAclEntry> entries) {
    if (entries.isEmpty()) {
      return 0;
    }
    // DescribeAcls may list them all.
    long bytes = RESOURCE_BYTES + HeapSize.ofListedName(pattern.name());
    for (KafkaAclEntry entry : entries) {
      bytes +=
          ENTRY_BYTES
              + HeapSize.ofListedName(entry.principal())
              + HeapSize.ofListedName(entry.host());
    }
    return bytes;
  }

  private static void set(
      Map<ResourcePattern, Set<KafkaAclEntry>> acls,
      ResourcePattern pattern,
      Set<KafkaAclEntry> entries) {
    if (entries.isEmpty()) {
      acls.remove(pattern);
    } else {
      acls.put(pattern, entries);
    }
  }

  /** Handles a watch event and returns whether it was about ACLs. */
  public boolean onEvent(String path) {
    if (!NOTIFICATION_PARENTS.contains(path)) {
      return false;
    }
    reader.childNames(
        path,
        names -> {
          long lastSequence = lastSequences.getOrDefault(path, -1L);
          List<String> newNames = new ArrayList<>(names);
          newNames.removeIf(name -> AclChangeNotificationZnode.sequence(name) <= lastSequence);
          newNames.sort(Comparator.comparingLong(AclChangeNotificationZnode::sequence));
          for (String name : newNames) {
            lastSequences.put(path, AclChangeNotificationZnode.sequence(name));
            onNotification(path + "/" + name);
          }
          purgeOldNotifications(path, names);
        });
    return true;
  }

  private void onNotification(String path) {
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
          ResourcePattern pattern = AclChangeNotificationZnode.decode(path, result.get().data());
          if (pattern == null) {
            reload(path, "unknown format");
          } else {
            znodes.read(
                ResourceAclZnode.path(pattern),
                false,
                read -> {
                  log.info("Processing ACL change notification resource={}", pattern);
                  put(pattern, parseAcls(pattern, read), () -> {});
                });
          }
        });
  }

  private void purgeOldNotifications(String parent, Set<String> names) {
    long cutoffMs = wallClockMs.getAsLong() - NOTIFICATION_RETENTION_MS;
    for (String name : names) {
      String path = parent + "/" + name;
      znodes.exists(
          path,
          false,
          result -> {
            if (result.isOk() && result.get().stat().ctimeMs() < cutoffMs) {
              znodes.delete(path, _ -> {});
            }
          });
    }
  }

  @Override
  public @Nullable Refusal refusal(ResourcePattern pattern, KafkaAclEntry entry) {
    if (entry.operation() == KafkaAclOperation.TWO_PHASE_COMMIT) {
      return new Refusal(
          ErrorCode.INVALID_REQUEST, "The ACL has an unknown operation or permission type.");
    }
    return pattern.name().contains("/")
        ? new Refusal(
            ErrorCode.INVALID_REQUEST,
            "The resource name of an ACL cannot contain a slash, because it is stored as the name of a"
                + " znode. Use a prefixed pattern that ends before the slash.")
        : null;
  }

  @Override
  public void update(
      ResourcePattern pattern,
      UnaryOperator<Set<KafkaAclEntry>> updater,
      Consumer<ErrorCode> done) {
    Account reserved = state.open(StateKind.ACLS);
    lane.execute(() ->
        updateOnLane(
            pattern,
            updater,
            null,
            reserved,
            error -> {
              reserved.close();
              done.accept(error);
            }));
  }

  /**
   * Reads, updates and conditionally writes a resource's ACLs, retrying on version conflicts.
   *
   * @param attempted the ACL entries that the previous attempt tried to write, or null on the first
   *     attempt. That write may have succeeded despite the conflict, if its response was lost and
   *     it was resent.
   */
  private void updateOnLane(
      ResourcePattern pattern,
      UnaryOperator<Set<KafkaAclEntry>> updater,
      @Nullable Set<KafkaAclEntry> attempted,
      Account reserved,
      Consumer<ErrorCode> done) {
    String path = ResourceAclZnode.path(pattern);
    znodes.read(
        path,
        false,
        result -> {
          if (!result.isOk() && result.error() != KeeperError.NO_NODE) {
            done.accept(ZkToKafkaErrorMapper.toErrorCode(result.error()));
            return;
          }
          Set<KafkaAclEntry> before;
          try {
            before = result.isOk() ? ResourceAclZnode.decode(path, result.get().data()) : Set.of();
          } catch (MalformedKafkaZnodeException e) {
            log.error(
                "Cannot update ACLs because their znode cannot be parsed. Correct it; deleting it drops the resource's ACLs, including those that deny: {}",
                e.getMessage());
            done.accept(ErrorCode.UNKNOWN_SERVER_ERROR);
            return;
          }
          if (before.equals(attempted)) {
            notifyChange(pattern, acls.getOrDefault(pattern, Set.of()), before, done);
            return;
          }
          Set<KafkaAclEntry> after = updater.apply(new LinkedHashSet<>(before));
          if (after.equals(before)) {
            done.accept(ErrorCode.NONE);
            return;
          }
          long growth = heapBytes(pattern, after) - heapBytes(pattern, before);
          reserved.set(0);
          if (!(before.isEmpty() ? reserved.admitsNew(growth) : reserved.admitsGrowth(growth))) {
            done.accept(ErrorCode.POLICY_VIOLATION);
            return;
          }
          reserved.set(Math.max(0, growth));
          Consumer<KeeperError> outcome =
              error -> {
                switch (error) {
                  case OK -> notifyChange(pattern, before, after, done);
                  // Another client changed the ACLs first, so read them again and reapply the
                  // update.
                  case BAD_VERSION, NODE_EXISTS, NO_NODE ->
                      updateOnLane(pattern, updater, after, reserved, done);
                  default -> done.accept(ZkToKafkaErrorMapper.toErrorCode(error));
                }
              };
          if (!result.isOk()) {
            znodes.create(
                path,
                ResourceAclZnode.encode(after),
                CreateMode.PERSISTENT,
                created -> {
                  if (created.error() == KeeperError.NO_NODE) {
                    log.error(
                        "Cannot store ACLs because the parent znode is missing. Create it, or"
                            + " restart the broker path={}",
                        path);
                    done.accept(ErrorCode.UNKNOWN_SERVER_ERROR);
                  } else {
                    outcome.accept(created.error());
                  }
                });
          } else if (after.isEmpty()) {
            znodes.delete(path, result.get().stat().version(), outcome);
          } else {
            znodes.write(
                path,
                ResourceAclZnode.encode(after),
                result.get().stat().version(),
                set -> outcome.accept(set.error()));
          }
        });
  }

  private void notifyChange(
      ResourcePattern pattern,
      Set<KafkaAclEntry> before,
      Set<KafkaAclEntry> after,
      Consumer<ErrorCode> done) {
    znodes.create(
        AclChangeNotificationZnode.pathPrefix(pattern),
        AclChangeNotificationZnode.encode(pattern),
        CreateMode.PERSISTENT_SEQUENTIAL,
        created -> {
          Runnable respond = () -> done.accept(ZkToKafkaErrorMapper.toErrorCode(created.error()));
          if (created.error() == KeeperError.QUOTA_EXCEEDED) {
            znodes.restore(
                ResourceAclZnode.path(pattern),
                before.isEmpty() ? null : ResourceAclZnode.encode(before),
                respond);
          } else {
            put(pattern, after, respond);
          }
        });
  }
}
