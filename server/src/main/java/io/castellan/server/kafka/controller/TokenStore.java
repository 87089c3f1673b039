package io.castellan.server.kafka.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.delegation.DelegationToken;
import io.castellan.server.kafka.znodes.TokenZnode;
import io.castellan.server.kafka.znodes.ZnodeFormatException;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the cluster's delegation tokens from ZooKeeper, tracks changes and writes updates. Owned by
 * the controller lane; {@link #tokens()}, {@link #put} and {@link #remove} are thread-safe.
 *
 * <p>As with ACLs, a writer updates the token's znode and then creates a change notification.
 */
public final class TokenStore {
  private static final Logger log = LoggerFactory.getLogger(TokenStore.class);

  /** How long a change notification is kept so that every broker sees it. */
  private static final long KEEP_MS = TimeUnit.MINUTES.toMillis(15);

  private final Znodes znodes;
  private final ClusterReader reader;
  private final Executor lane;
  private final LongSupplier wallClockMs;
  private long lastSequence = -1;
  private boolean following;
  private volatile Map<String, DelegationToken> tokens = Map.of();

  TokenStore(Znodes znodes, Executor lane, LongSupplier wallClockMs) {
    this.znodes = znodes;
    this.reader = new ClusterReader(znodes);
    this.lane = lane;
    this.wallClockMs = wallClockMs;
  }

  /** Returns the currently known tokens by ID. */
  public Map<String, DelegationToken> tokens() {
    return tokens;
  }

  /** Returns a new random token ID. */
  public static String newId() {
    return Uuids.next().toString();
  }

  /**
   * Loads the tokens and starts tracking changes. The future completes when all tokens are loaded.
   */
  public CompletableFuture<Void> follow() {
    CompletableFuture<Void> known = new CompletableFuture<>();
    lane.execute(
        () -> {
          following = true;
          start(() -> known.complete(null));
        });
    return known;
  }

  /** Reloads after a session expiry, which drops all watches. */
  void onExpired() {
    if (following) {
      start(() -> {});
    }
  }

  /** Creates missing parent znodes, watches the notifications and loads all tokens. */
  private void start(Runnable done) {
    znodes.createAll(
        TokenZnode.parents(),
        () ->
            reader.names(
                TokenZnode.CHANGES,
                notices -> {
                  // Skip the existing notifications, because a full load follows.
                  notices.forEach(name -> lastSequence = Math.max(lastSequence, sequence(name)));
                  readAll(done);
                }));
  }

  private void readAll(Runnable done) {
    znodes.children(
        TokenZnode.PARENT,
        false,
        result -> {
          if (!result.isOk()) {
            if (result.error() != KeeperError.SESSION_EXPIRED) {
              // After an expiry, the next session loads them.
              log.error("Failed to load delegation tokens from ZooKeeper error={}", result.error());
            }
            done.run();
            return;
          }
          List<String> found = result.get().children();
          Map<String, DelegationToken> kept = new HashMap<>(tokens);
          kept.keySet().retainAll(new HashSet<>(found));
          tokens = Map.copyOf(kept);
          znodes.forEach(found, this::read, done);
        });
  }

  private void read(String id, Runnable next) {
    String path = TokenZnode.path(id);
    znodes.read(
        path,
        false,
        result -> {
          if (result.isOk()) {
            try {
              take(TokenZnode.read(path, result.get().data()));
            } catch (ZnodeFormatException e) {
              log.error(
                  "Cannot parse a delegation token znode, so the token cannot be used to"
                      + " authenticate: {}",
                  e.getMessage());
              forget(id);
            }
          } else if (result.error() == KeeperError.NO_NODE) {
            forget(id);
          }
          next.run();
        });
  }

  private void take(DelegationToken token) {
    Map<String, DelegationToken> now = new HashMap<>(tokens);
    now.put(token.id(), token);
    tokens = Map.copyOf(now);
  }

  private void forget(String id) {
    Map<String, DelegationToken> now = new HashMap<>(tokens);
    now.remove(id);
    tokens = Map.copyOf(now);
  }

  /** Handles a watch event and returns whether it was about tokens. */
  boolean onEvent(String path) {
    if (!path.equals(TokenZnode.CHANGES)) {
      return false;
    }
    reader.names(
        path,
        names -> {
          List<String> fresh = new ArrayList<>(names);
          fresh.removeIf(name -> sequence(name) <= lastSequence);
          fresh.sort(Comparator.comparingLong(TokenStore::sequence));
          for (String name : fresh) {
            lastSequence = sequence(name);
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
          byte[] data = result.isOk() ? result.get().data() : null;
          if (data != null) {
            read(new String(data, StandardCharsets.UTF_8), () -> {});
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

  /** Returns the sequence number of a notification, or -1 if its name has none. */
  private static long sequence(String name) {
    try {
      return Long.parseLong(name.substring(name.lastIndexOf('_') + 1));
    } catch (NumberFormatException e) {
      return -1;
    }
  }

  /**
   * Creates or updates a token and notifies all brokers.
   *
   * @param done receives {@code NONE} or the error
   */
  public void put(DelegationToken token, Consumer<ErrorCode> done) {
    String path = TokenZnode.path(token.id());
    byte[] data = TokenZnode.write(token);
    lane.execute(
        () ->
            znodes.put(path, data, error -> onWritten(error, token.id(), () -> take(token), done)));
  }

  /**
   * Deletes a token and notifies all brokers.
   *
   * @param done receives {@code NONE} or the error
   */
  public void remove(String id, Consumer<ErrorCode> done) {
    lane.execute(
        () ->
            znodes.delete(
                TokenZnode.path(id),
                error ->
                    onWritten(
                        error == KeeperError.NO_NODE ? KeeperError.OK : error,
                        id,
                        () -> forget(id),
                        done)));
  }

  private void onWritten(KeeperError error, String id, Runnable takeUp, Consumer<ErrorCode> done) {
    if (error != KeeperError.OK) {
      done.accept(Unwritten.error(error));
      return;
    }
    znodes.create(
        TokenZnode.CHANGE_PREFIX,
        id.getBytes(StandardCharsets.UTF_8),
        CreateMode.PERSISTENT_SEQUENTIAL,
        told -> {
          takeUp.run();
          done.accept(Unwritten.error(told.error()));
        });
  }
}
