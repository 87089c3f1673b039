package io.castellan.server.ops.client;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.client.ZooKeeperSession.Operation;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.Delete;
import io.castellan.zk.protocol.message.Exists;
import io.castellan.zk.protocol.message.GetAcl;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.Multi;
import io.castellan.zk.protocol.message.SetAcl;
import io.castellan.zk.protocol.message.SetData;
import io.castellan.zk.protocol.message.Sync;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A blocking ZooKeeper client for one operation of a user. Paths are absolute; {@link #kafkaPath}
 * adds Kafka's chroot. A failure is thrown as a {@link OperationException}.
 *
 * <p>Methods that take many paths pipeline their requests. They leave out the znodes that do not
 * exist or that the user may not read.
 */
public final class ZooKeeperClient {
  /** The most children that a znode may have for them to be listed. */
  public static final int MAX_LISTED_CHILDREN = 1_000_000;

  private static final int MAX_BATCH_PATHS = 50_000;
  private static final int MAX_BATCH_BYTES = 16 << 20;
  private static final int PROBES_PER_BATCH = 5_000;
  private static final int MAX_MISSING_ANCESTORS = 16;
  private static final int LARGE_LIST_CHILDREN = 20_000;
  private static final int READ = Permission.READ.bit();

  /**
   * Allows only one getChildren request for a znode with very many children at a time. This limits
   * memory use, because each response is buffered in full before it is decoded.
   */
  private static final Semaphore LARGE_LISTS = new Semaphore(1, true);

  private final ZooKeeperSession session;
  private final ZooKeeperIpAclChecker guard;

  private enum Refusal {
    /**
     * The console refuses the request because it cannot read the znode's ACL. It therefore cannot
     * rule out that ZooKeeper would grant access based on the console's IP address rather than the
     * user's.
     */
    ACL_NOT_READABLE,
    GRANTED_TO_OTHER_ADDRESS
  }

  /**
   * Creates a client.
   *
   * @param clientAddress the IP address that the request came from; null if it is not known
   */
  public ZooKeeperClient(ZooKeeperSession session, @Nullable String clientAddress) {
    this.session = session;
    this.guard = new ZooKeeperIpAclChecker(clientAddress, session.credentials());
  }

  /** Returns the absolute path of one of Kafka's znodes, such as {@code /consumers}. */
  public String kafkaPath(String path) {
    return session.kafkaChroot() + path;
  }

  /** Returns the user's ZooKeeper identity, such as {@code digest:alice}, or null for none. */
  public @Nullable String principal() {
    ZooKeeperCredentials credentials = guard.credentials();
    return credentials == null ? null : credentials.principal();
  }

  /**
   * Checks the credentials against a ZooKeeper server. If the server accepts them, they are used
   * for this console user's later requests.
   */
  public void logIn(ZooKeeperCredentials credentials) {
    try (ZooKeeperSession trial = new ZooKeeperSession(session.cluster(), credentials)) {
      value(trial.<Sync.Response>run((zk, done) -> zk.sync("/", done)), "log in");
    }
    session.setCredentials(credentials);
  }

  /** Forgets the user's credentials. */
  public void logOut() {
    session.setCredentials(null);
  }

  /** Returns the state of each member of the ensemble. */
  public EnsembleStatus ensembleStatus() {
    return EnsembleStatus.fetch(session);
  }

  /**
   * Returns a client that sends four-letter word commands, such as {@code srvr}, to the ZooKeeper
   * servers.
   */
  public FourLetterWordClient fourLetterWords() {
    return session.fourLetterWords();
  }

  /** Fails unless ZooKeeper serves this user, which it may do only after authentication. */
  public void requireSession() {
    ZkOperationResult<Exists.Response> result =
        session.run((zk, done) -> zk.exists("/", false, done));
    if (result.error() != KeeperError.NO_AUTH) {
      value(result, "open a session");
    }
  }

  /**
   * Returns the paths that the user could find by browsing: they may read the znode, and list its
   * parent. A watch may be on a missing znode; the nearest existing ancestor then decides.
   */
  public Set<String> browsable(Collection<String> paths) {
    List<String> valid = paths.stream().distinct().filter(ZnodePaths::isValid).toList();
    Map<String, KeeperError> own =
        probe(valid, (zk, path, done) -> zk.exists(path, false, r -> done.accept(r.error())));
    Map<String, String> undecided = new HashMap<>();
    own.forEach((path, error) -> {
      // Four-letter words escape some characters, so such a path may be another znode's.
      if (error == KeeperError.OK || (error == KeeperError.NO_NODE && !path.contains("\\"))) {
        undecided.put(path, path);
      }
    });
    Set<String> browsable = new HashSet<>();
    for (int level = 0; level < MAX_MISSING_ANCESTORS && !undecided.isEmpty(); level++) {
      undecided.replaceAll(
          (path, checked) -> checked.equals("/") ? checked : ZnodePaths.parent(checked));
      // getData needs the same permission as getChildren, and its response has a bounded size.
      Map<String, KeeperError> parents =
          probe(
              List.copyOf(new HashSet<>(undecided.values())),
              (zk, path, done) -> zk.getData(path, false, r -> done.accept(r.error())));
      undecided.forEach((path, parent) -> {
        if (parents.get(parent) == KeeperError.OK) {
          browsable.add(path);
        }
      });
      undecided.values().removeIf(parent -> parents.get(parent) != KeeperError.NO_NODE);
    }
    return browsable;
  }

  /** A read of which only the error code is kept. */
  private interface Probe {
    void start(ZkClient client, String path, Consumer<KeeperError> done);
  }

  private Map<String, KeeperError> probe(List<String> paths, Probe probe) {
    Map<String, KeeperError> errors = new HashMap<>();
    for (int from = 0; from < paths.size(); from += PROBES_PER_BATCH) {
      List<String> batch = paths.subList(from, Math.min(paths.size(), from + PROBES_PER_BATCH));
      this.<Boolean>runAll(
              batch,
              path ->
                  (zk, done) ->
                      probe.start(
                          zk, path, error -> done.accept(new ZkOperationResult<>(error, true))))
          .forEach((path, result) -> {
            if (result.error() != KeeperError.NO_NODE && result.error() != KeeperError.NO_AUTH) {
              value(result, "check your permissions");
            }
            errors.put(path, result.error());
          });
      refusals(batch, READ).keySet().forEach(path -> errors.put(path, KeeperError.NO_AUTH));
    }
    return errors;
  }

  /** Returns the stat of a znode, or null if it does not exist. */
  public @Nullable Stat stat(String path) {
    Exists.Response response = read(path, READ, (zk, done) -> zk.exists(path, false, done));
    return response == null ? null : response.stat();
  }

  /** Returns the ZooKeeper {@code Stat} of each given znode, by path. */
  public Map<String, Stat> stats(Collection<String> paths) {
    Map<String, Stat> stats = new LinkedHashMap<>();
    this.<Exists.Response>readAll(paths, path -> (zk, done) -> zk.exists(path, false, done))
        .forEach((path, response) -> stats.put(path, response.stat()));
    return stats;
  }

  /** Returns the data of a znode, or null if it does not exist. */
  public GetData.@Nullable Response getData(String path) {
    return read(path, READ, (zk, done) -> zk.getData(path, false, done));
  }

  /** Returns the data of each given znode. Fails if the data exceeds 16 MiB in total. */
  public Map<String, GetData.Response> getData(Collection<String> paths) {
    AtomicLong totalBytes = new AtomicLong();
    Map<String, GetData.Response> data =
        readAll(
            paths,
            path ->
                (zk, done) ->
                    zk.getData(
                        path, false, result -> done.accept(dropIfOverLimit(result, totalBytes))));
    requireWithinBatchLimit(totalBytes);
    return data;
  }

  private static ZkOperationResult<GetData.Response> dropIfOverLimit(
      ZkOperationResult<GetData.Response> result, AtomicLong totalBytes) {
    return result.isOk() && totalBytes.addAndGet(result.get().stat().dataLength()) > MAX_BATCH_BYTES
        ? new ZkOperationResult<>(KeeperError.NO_NODE, null)
        : result;
  }

  private static void requireWithinBatchLimit(AtomicLong totalBytes) {
    if (totalBytes.get() > MAX_BATCH_BYTES) {
      throw OperationException.conflict(
          "These znodes are too large. Castellan reads at most "
              + NumberAndTimeFormatter.bytes((long) MAX_BATCH_BYTES)
              + " at once. Use zkCli.sh.");
    }
  }

  /** Returns the ACL of a znode, or null if it does not exist. */
  public GetAcl.@Nullable Response getAcl(String path) {
    return read(path, READ | Permission.ADMIN.bit(), (zk, done) -> zk.getAcl(path, done));
  }

  /** Returns the sorted names of a znode's children; none if it does not exist. */
  public List<String> children(String path) {
    return stat(path) == null ? List.of() : children(List.of(path)).getOrDefault(path, List.of());
  }

  /**
   * Returns the sorted child names of each given znode. Fails if there are more than about 200,000
   * children in total.
   */
  public Map<String, List<String>> children(Collection<String> paths) {
    int bytesPerString = 64;
    AtomicLong totalBytes = new AtomicLong();
    Map<String, List<String>> children = new LinkedHashMap<>();
    List<String> parents = new ArrayList<>();
    stats(paths)
        .forEach((path, stat) -> {
          children.put(path, new ArrayList<>());
          totalBytes.addAndGet((long) stat.numChildren() * bytesPerString);
          if (stat.numChildren() > 0) {
            parents.add(path);
          }
        });
    requireWithinBatchLimit(totalBytes);
    this.<Integer>readAll(
        parents,
        path -> {
          List<String> names = Objects.requireNonNull(children.get(path));
          Consumer<String> keep =
              name -> {
                if (totalBytes.addAndGet(name.length()) <= MAX_BATCH_BYTES) {
                  names.add(name);
                }
              };
          return (zk, done) -> zk.forEachChild(path, keep, done);
        });
    requireWithinBatchLimit(totalBytes);
    children.values().forEach(names -> names.sort(ZnodeChildPageCollector.NAME_ORDER));
    return children;
  }

  /**
   * Lists a znode's children and passes each name to the given {@link ZnodeChildPageCollector}.
   *
   * @param numChildren the number of children, from the znode's stat
   */
  public void selectChildren(String path, int numChildren, ZnodeChildPageCollector selection) {
    if (numChildren > MAX_LISTED_CHILDREN) {
      throw OperationException.conflict(
          "Castellan lists the children of a znode only if it has at most "
              + NumberAndTimeFormatter.number(MAX_LISTED_CHILDREN)
              + ". Open a child by its path.");
    }
    String operation = "list the children of " + path;
    requireOwnPermission(List.of(path), READ, operation);
    int permits = numChildren > LARGE_LIST_CHILDREN ? 1 : 0;
    if (permits > 0) {
      LARGE_LISTS.acquireUninterruptibly();
    }
    ZkOperationResult<Integer> result;
    try {
      result = session.run((zk, done) -> zk.forEachChild(path, selection, done));
    } finally {
      LARGE_LISTS.release(permits);
    }
    if (result.error() == KeeperError.CONNECTION_LOSS) {
      throw OperationException.unavailable(
          "The connection to ZooKeeper was lost while listing the children. That also happens if"
              + " their names exceed "
              + NumberAndTimeFormatter.bytes((long) ZooKeeperSession.MAX_RESPONSE_BYTES)
              + ". Open a child by its path.");
    }
    value(result, operation);
  }

  /** Creates a znode and returns its path, which has a suffix if the znode is sequential. */
  public String create(String path, byte @Nullable [] data, List<Acl> acl, CreateMode mode) {
    ZnodePaths.validateNew(path, mode.isSequential());
    String operation = "create " + path;
    requireOwnPermission(List.of(ZnodePaths.parent(path)), Permission.CREATE.bit(), operation);
    Operation<Create.Response> create = (zk, done) -> zk.create(path, data, acl, mode, done);
    return value(session.run(create), operation).path();
  }

  /** Creates the missing ancestors of a path, without data. */
  public void createParents(String path, List<Acl> acl) {
    ZnodePaths.validate(ZnodePaths.parent(path));
    for (int slash = path.indexOf('/', 1); slash > 0; slash = path.indexOf('/', slash + 1)) {
      String ancestor = path.substring(0, slash);
      ZkOperationResult<Exists.Response> exists =
          session.run((zk, done) -> zk.exists(ancestor, false, done));
      if (exists.error() == KeeperError.NO_NODE) {
        create(ancestor, new byte[0], acl, CreateMode.PERSISTENT);
      }
    }
  }

  /** Sets the data of a znode that has the given version, or any version for -1. */
  public Stat setData(String path, byte @Nullable [] data, int version) {
    String operation = "write " + path;
    requireOwnPermission(List.of(path), Permission.WRITE.bit(), operation);
    Operation<SetData.Response> write = (zk, done) -> zk.setData(path, data, version, done);
    return value(session.run(write), operation).stat();
  }

  /** Sets the ACL of a znode that has the given ACL version, or any version for -1. */
  public void setAcl(String path, List<Acl> acl, int aclVersion) {
    String operation = "set the ACL of " + path;
    requireOwnPermission(List.of(path), Permission.ADMIN.bit(), operation);
    Operation<SetAcl.Response> write = (zk, done) -> zk.setAcl(path, acl, aclVersion, done);
    value(session.run(write), operation);
  }

  /** Deletes a znode that has the given version, or any version for -1. */
  public void delete(String path, int version) {
    String operation = "delete " + ZnodePaths.validate(path);
    requireOwnPermission(List.of(ZnodePaths.parent(path)), Permission.DELETE.bit(), operation);
    value(session.<Delete.Response>run((zk, done) -> zk.delete(path, version, done)), operation);
  }

  /**
   * Applies several ZooKeeper writes atomically, as one multi request.
   *
   * @param operation a description of the writes for error messages, such as {@code reset the
   *     offsets}
   */
  public void multi(List<ZkMultiOperation> writes, String operation) {
    Map<Permission, List<String>> needed = new LinkedHashMap<>();
    for (ZkMultiOperation write : writes) {
      String path = ZnodePaths.validate(write.path());
      Permission permission = permissionFor(write);
      boolean onParent = permission == Permission.CREATE || permission == Permission.DELETE;
      needed
          .computeIfAbsent(permission, key -> new ArrayList<>())
          .add(onParent ? ZnodePaths.parent(path) : path);
    }
    needed.forEach((permission, paths) -> requireOwnPermission(paths, permission.bit(), operation));
    value(session.<Multi.Response>run((zk, done) -> zk.multi(writes, done)), operation);
  }

  private static Permission permissionFor(ZkMultiOperation write) {
    if (write instanceof ZkMultiOperation.CreateNode) {
      return Permission.CREATE;
    } else if (write instanceof ZkMultiOperation.DeleteNode) {
      return Permission.DELETE;
    }
    return write instanceof ZkMultiOperation.SetNode ? Permission.WRITE : Permission.READ;
  }

  private <T> @Nullable T read(String path, int permissions, Operation<T> operation) {
    requireOwnPermission(List.of(path), permissions, "read " + path);
    ZkOperationResult<T> result = session.run(operation);
    return result.error() == KeeperError.NO_NODE ? null : value(result, "read " + path);
  }

  private <T> Map<String, T> readAll(
      Collection<String> paths, Function<String, Operation<T>> operation) {
    List<String> allowed = new ArrayList<>();
    Map<String, Refusal> refused = refusals(paths, READ);
    paths.stream().distinct().filter(path -> !refused.containsKey(path)).forEach(allowed::add);
    Map<String, T> values = new LinkedHashMap<>();
    runAll(allowed, operation)
        .forEach((path, result) -> {
          if (result.error() != KeeperError.NO_NODE && result.error() != KeeperError.NO_AUTH) {
            values.put(path, value(result, "read " + path));
          }
        });
    return values;
  }

  private <T> Map<String, ZkOperationResult<T>> runAll(
      List<String> paths, Function<String, Operation<T>> operation) {
    if (paths.size() > MAX_BATCH_PATHS) {
      throw OperationException.conflict(
          "Castellan reads at most "
              + NumberAndTimeFormatter.count(MAX_BATCH_PATHS, "znode")
              + " at once.");
    }
    List<ZkOperationResult<T>> results =
        session.runAll(paths.stream().map(operation).toList(), ZooKeeperSession.REQUEST_TIMEOUT_MS);
    Map<String, ZkOperationResult<T>> byPath = new LinkedHashMap<>();
    for (int i = 0; i < paths.size(); i++) {
      byPath.put(paths.get(i), results.get(i));
    }
    return byPath;
  }

  private void requireOwnPermission(Collection<String> paths, int permissions, String operation) {
    Collection<Refusal> reasons = refusals(paths, permissions).values();
    if (reasons.contains(Refusal.ACL_NOT_READABLE)) {
      throw toException(KeeperError.NO_AUTH, operation);
    } else if (!reasons.isEmpty()) {
      throw OperationException.forbidden(
          "Cannot "
              + operation
              + ": the ACL allows that by IP address, and no entry matches your own address or"
              + " credentials.");
    }
  }

  /**
   * Checks the znodes' ACLs against the console user's IP address (see {@link
   * ZooKeeperIpAclChecker}). Returns the paths to which access is denied, each with the reason.
   */
  private Map<String, Refusal> refusals(Collection<String> paths, int permissions) {
    paths.forEach(ZnodePaths::validate);
    Map<String, Refusal> refused = new LinkedHashMap<>();
    if (guard.isClientLocal()) {
      return refused;
    }
    Map<String, ZkOperationResult<Boolean>> checks =
        runAll(
            paths.stream().distinct().toList(),
            path -> (zk, done) -> zk.getAcl(path, acl -> done.accept(check(acl, permissions))));
    checks.forEach((path, allowed) -> {
      if (allowed.error() == KeeperError.NO_AUTH) {
        refused.put(path, Refusal.ACL_NOT_READABLE);
      } else if (allowed.error() != KeeperError.NO_NODE && !value(allowed, "read " + path)) {
        refused.put(path, Refusal.GRANTED_TO_OTHER_ADDRESS);
      }
    });
    return refused;
  }

  private ZkOperationResult<Boolean> check(
      ZkOperationResult<GetAcl.Response> acl, int permissions) {
    return new ZkOperationResult<>(
        acl.error(), acl.isOk() && guard.allows(acl.get().acl(), permissions));
  }

  private static <T> T value(ZkOperationResult<T> result, String operation) {
    if (!result.isOk()) {
      throw toException(result.error(), operation);
    }
    return result.get();
  }

  /**
   * Returns the exception for a ZooKeeper error code.
   *
   * @param operation what was attempted, such as {@code delete /app}
   */
  private static OperationException toException(KeeperError error, String operation) {
    String failed = "Cannot " + operation + ": ";
    return switch (error) {
      case NO_NODE ->
          OperationException.notFound(failed + "the znode or its parent does not exist.");
      case NO_AUTH ->
          OperationException.forbidden(
              failed + "the ACL does not allow it. Enter ZooKeeper credentials that it names.");
      // Respond with HTTP 403, because 401 would end the user's console session.
      case AUTH_FAILED ->
          OperationException.forbidden(
              "ZooKeeper did not accept this user name and password. For SASL, the server must also"
                  + " offer DIGEST-MD5, which zookeeper.fips-mode turns off.");
      case SESSION_CLOSED_REQUIRE_SASL_AUTH ->
          OperationException.forbidden(
              failed + "the server requires authentication. Enter ZooKeeper credentials.");
      case BAD_VERSION ->
          OperationException.conflict(
              failed + "the znode has changed since you read it. Reload it and try again.");
      case NODE_EXISTS -> OperationException.conflict(failed + "the znode already exists.");
      case NOT_EMPTY -> OperationException.conflict(failed + "the znode has children.");
      case NO_CHILDREN_FOR_EPHEMERALS ->
          OperationException.conflict(failed + "an ephemeral znode cannot have children.");
      case QUOTA_EXCEEDED -> OperationException.conflict(failed + "it would exceed a hard quota.");
      case INVALID_ACL ->
          OperationException.badRequest(
              failed
                  + "ZooKeeper rejected the ACL. Check its schemes and ids. The scheme auth needs"
                  + " ZooKeeper credentials.");
      case BAD_ARGUMENTS ->
          OperationException.badRequest(failed + "ZooKeeper does not allow that for this path.");
      case MARSHALLING_ERROR ->
          OperationException.badRequest(
              failed + "the request is larger than jute.maxbuffer allows (1 MiB by default).");
      case CONNECTION_LOSS, SESSION_EXPIRED ->
          OperationException.unavailable(
              failed
                  + "there is no connection to ZooKeeper. Check that it is running and has"
                  + " a quorum. If this was a change, it may still have been applied.");
      default -> OperationException.unavailable(failed + "ZooKeeper returned " + error + ".");
    };
  }
}
