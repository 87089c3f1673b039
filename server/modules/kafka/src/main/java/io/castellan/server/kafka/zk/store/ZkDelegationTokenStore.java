package io.castellan.server.kafka.zk.store;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.heap.HeapSize;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.security.DelegationToken;
import io.castellan.server.kafka.store.TokenStore;
import io.castellan.server.kafka.zk.data.DelegationTokenZnode;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the cluster's delegation tokens from ZooKeeper, tracks changes and writes updates. Owned by
 * the controller lane; {@link #tokens()}, {@link #put} and {@link #remove} are thread-safe.
 *
 * <p>As with ACLs, a writer updates the token's znode and then creates a change notification.
 */
public final class ZkDelegationTokenStore implements TokenStore {
  private static final Logger log = LoggerFactory.getLogger(ZkDelegationTokenStore.class);

  /** How long a change notification is kept so that every broker sees it. */
  private static final long NOTIFICATION_RETENTION_MS = TimeUnit.MINUTES.toMillis(15);

  /** A token's map entry and SCRAM credentials. */
  private static final int TOKEN_BYTES = 800;

  private final RetryingZkClient znodes;
  private final Scope state;
  private final Account account;
  private final KafkaClusterZnodeReader reader;
  private final Executor lane;
  private final LongSupplier wallClockMs;
  private long lastSequence = -1;
  private boolean watching;
  private volatile Map<String, DelegationToken> tokens = Map.of();

  public ZkDelegationTokenStore(
      RetryingZkClient znodes, Executor lane, Scope state, LongSupplier wallClockMs) {
    this.state = state;
    this.account = state.open(StateKind.ACLS);
    this.znodes = znodes;
    this.reader = new KafkaClusterZnodeReader(znodes);
    this.lane = lane;
    this.wallClockMs = wallClockMs;
  }

  @Override
  public Map<String, DelegationToken> tokens() {
    return tokens;
  }

  @Override
  public CompletableFuture<Void> loadAndWatch() {
    CompletableFuture<Void> loaded = new CompletableFuture<>();
    lane.execute(() -> {
      watching = true;
      start(() -> loaded.complete(null));
    });
    return loaded;
  }

  /**
   * Reloads the delegation tokens after the ZooKeeper session has expired, because an expiry drops
   * all watches.
   */
  public void onExpired() {
    if (watching) {
      start(() -> {});
    }
  }

  /**
   * Creates missing parent znodes, watches for token change notifications and loads all delegation
   * tokens.
   */
  private void start(Runnable done) {
    znodes.createAll(
        DelegationTokenZnode.parents(),
        () ->
            reader.childNames(
                DelegationTokenZnode.CHANGES,
                notifications -> {
                  // Forget the last seen notification sequence number, because the numbers start
                  // lower again if ZooKeeper was restored or wiped.
                  lastSequence = -1;
                  // Skip the existing change notifications, because all tokens are loaded next.
                  notifications.forEach(
                      name -> lastSequence = Math.max(lastSequence, sequence(name)));
                  readAll(done);
                }));
  }

  private void readAll(Runnable done) {
    znodes.children(
        DelegationTokenZnode.PARENT,
        false,
        result -> {
          if (!result.isOk()) {
            if (result.error() != KeeperError.SESSION_EXPIRED) {
              // A session expiry is not logged as an error, because the tokens are loaded again in
              // the next ZooKeeper session.
              log.error("Failed to load delegation tokens from ZooKeeper error={}", result.error());
            }
            done.run();
            return;
          }
          List<String> found = result.get().children();
          Map<String, DelegationToken> kept = new HashMap<>(tokens);
          kept.keySet().retainAll(new HashSet<>(found));
          tokens = Map.copyOf(kept);
          account.set(kept.values().stream().mapToLong(ZkDelegationTokenStore::heapBytes).sum());
          znodes.forEach(found, this::read, done);
        });
  }

  private void read(String id, Runnable next) {
    String path = DelegationTokenZnode.path(id);
    znodes.read(
        path,
        false,
        result -> {
          if (result.isOk()) {
            try {
              cachePut(DelegationTokenZnode.decode(path, result.get().data()));
            } catch (MalformedKafkaZnodeException e) {
              log.error(
                  "Cannot parse a delegation token znode, so the token cannot be used to"
                      + " authenticate: {}",
                  e.getMessage());
              cacheRemove(id);
            }
          } else if (result.error() == KeeperError.NO_NODE) {
            cacheRemove(id);
          }
          next.run();
        });
  }

  private void cachePut(DelegationToken token) {
    Map<String, DelegationToken> updated = new HashMap<>(tokens);
    account.add(heapBytes(token) - heapBytes(updated.put(token.id(), token)));
    tokens = Map.copyOf(updated);
  }

  private static long heapBytes(@Nullable DelegationToken token) {
    return token == null ? 0 : TOKEN_BYTES + HeapSize.of(token);
  }

  private void cacheRemove(String id) {
    Map<String, DelegationToken> updated = new HashMap<>(tokens);
    account.add(-heapBytes(updated.remove(id)));
    tokens = Map.copyOf(updated);
  }

  /**
   * Handles a ZooKeeper watch event, and returns whether the event announced a change to delegation
   * tokens.
   */
  public boolean onEvent(String path) {
    if (!path.equals(DelegationTokenZnode.CHANGES)) {
      return false;
    }
    reader.childNames(
        path,
        names -> {
          List<String> newNames = new ArrayList<>(names);
          newNames.removeIf(name -> sequence(name) <= lastSequence);
          newNames.sort(Comparator.comparingLong(ZkDelegationTokenStore::sequence));
          for (String name : newNames) {
            lastSequence = sequence(name);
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
          byte[] data = result.isOk() ? result.get().data() : null;
          if (data != null) {
            read(new String(data, StandardCharsets.UTF_8), () -> {});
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

  /**
   * Returns the sequence number in the name of a token change notification znode, or -1 if the name
   * has none.
   */
  private static long sequence(String name) {
    try {
      return Long.parseLong(name.substring(name.lastIndexOf('_') + 1));
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  @Override
  public void put(DelegationToken token, boolean isNew, Consumer<ErrorCode> done) {
    String path = DelegationTokenZnode.path(token.id());
    byte[] data = DelegationTokenZnode.encode(token);
    if (!isNew) {
      lane.execute(() ->
          znodes.write(
              path,
              data,
              -1,
              written -> {
                if (written.error() == KeeperError.NO_NODE) {
                  done.accept(ErrorCode.DELEGATION_TOKEN_NOT_FOUND);
                } else {
                  onWritten(written.error(), token.id(), () -> cachePut(token), done);
                }
              }));
      return;
    }
    lane.execute(() -> {
      Account reserved = state.open(StateKind.ACLS);
      long growth = heapBytes(token);
      if (!reserved.admitsNew(growth)) {
        done.accept(ErrorCode.POLICY_VIOLATION);
        return;
      }
      reserved.add(growth);
      znodes.put(
          path,
          data,
          error ->
              onWritten(
                  error,
                  token.id(),
                  () -> cachePut(token),
                  outcome -> {
                    reserved.close();
                    if (error == KeeperError.OK && outcome == ErrorCode.POLICY_VIOLATION) {
                      cacheRemove(token.id());
                      znodes.restore(path, null, () -> done.accept(outcome));
                    } else {
                      done.accept(outcome);
                    }
                  }));
    });
  }

  @Override
  public void remove(String id, Consumer<ErrorCode> done) {
    lane.execute(() ->
        znodes.delete(
            DelegationTokenZnode.path(id),
            error ->
                onWritten(
                    error == KeeperError.NO_NODE ? KeeperError.OK : error,
                    id,
                    () -> cacheRemove(id),
                    done)));
  }

  private void onWritten(
      KeeperError error, String id, Runnable updateCache, Consumer<ErrorCode> done) {
    if (error != KeeperError.OK) {
      done.accept(ZkToKafkaErrorMapper.toErrorCode(error));
      return;
    }
    znodes.create(
        DelegationTokenZnode.CHANGE_PREFIX,
        id.getBytes(StandardCharsets.UTF_8),
        CreateMode.PERSISTENT_SEQUENTIAL,
        created -> {
          updateCache.run();
          done.accept(ZkToKafkaErrorMapper.toErrorCode(created.error()));
        });
  }
}
