package io.castellan.server.amqp.frontend;

import io.castellan.amqp.protocol.AmqpException;
import io.castellan.amqp.protocol.ReplyCode;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.definition.Definition.User;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.LostRecords;
import io.castellan.server.amqp.frontend.ConnectionInfo.Traffic;
import io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The client connections of a node. Thread-safe. */
public final class Connections {
  /** What has been opened and closed since the node started. */
  public record Churn(
      long connectionsOpened, long connectionsClosed, long channelsOpened, long channelsClosed) {}

  private record Source(BrokerWorker worker, String protocol) {}

  /** How long a node may be cut off from the majority before it sends its clients elsewhere. */
  private static final long MINORITY_MS = 3000;

  /** How long a node that was paused gets to register again, and to hear the others. */
  private static final long RESUME_MS = 15_000;

  private static final String MINORITY = "this node cannot reach a majority of its cluster";

  private static final String MAINTENANCE = "Node was put into maintenance mode";
  private static final String SHUTDOWN = "broker forced connection closure with reason 'shutdown'";
  private static final String EXPELLED = "the cluster has marked this node as down";
  private static final Pattern PEER_PORT = Pattern.compile(":(\\d{1,5}) -> ");

  private final AmqpBroker broker;
  private final Set<ClientSocket> all = ConcurrentHashMap.newKeySet();
  private final Map<List<String>, Integer> counts = new HashMap<>();
  private final Map<String, Map<Source, ChannelCounters>> totals = new HashMap<>();
  private final Map<String, Traffic> otherTraffic = new HashMap<>();

  /** The traffic of deleted vhosts and that of no channel, by protocol. */
  private final Map<String, Traffic> otherByProtocol = new HashMap<>();

  private long connectionsOpened;
  private long channelsOpened;
  private long channelsClosed;
  private long resumingUntilMs = Long.MIN_VALUE;
  private long minoritySinceMs = Long.MAX_VALUE;
  private volatile boolean isolated;

  /** Rises whenever the node sends all its clients away because the cluster goes on without it. */
  private final AtomicInteger cutOffs = new AtomicInteger();

  private volatile boolean suspended;
  private long lastTickMs = Long.MAX_VALUE;

  public Connections(AmqpBroker broker) {
    this.broker = broker;
    broker.onAlarm(() -> forEach(all, connection -> connection.input.onAlarm()));
    broker
        .catalog()
        .onExclusivesLost(
            owners -> close(info -> owners.contains(info.id()), "exclusive queues were lost"));
    broker
        .catalog()
        .listen((old, now) -> {
          if (now == null && old instanceof Vhost vhost) {
            retireTraffic(vhost.name());
            close(
                info -> info.vhost().equals(vhost.name()),
                "vhost '" + vhost.name() + "' is deleted");
          } else if (LostRecords.LOCK.equals(now) && broker.definitions().areLoginsLocked()) {
            close(info -> true, "definitions were lost");
          } else if (now == null && old instanceof User user) {
            close(info -> info.user().equals(user.name()), "user '" + user.name() + "' is deleted");
          } else if (broker.membership().endsThisRun(old, now)) {
            cutOff(EXPELLED);
          }
        });
  }

  /**
   * Makes an accepted socket a connection. Runs on its event loop. The addresses differ from the
   * socket's behind a proxy.
   */
  public void accept(
      ClientKind kind,
      Channel socket,
      InetSocketAddress peer,
      InetSocketAddress local,
      FrontEnd frontEnd) {
    ClientSocket connection =
        new ClientSocket(this, broker.worker(socket.eventLoop()), kind, socket, peer, local);
    connection.start(frontEnd);
    all.add(connection);
    socket.closeFuture().addListener(closed -> all.remove(connection));
  }

  /** Runs every second. */
  public synchronized void tick() {
    long nowMs = broker.clock().monotonicMs();
    if (lastTickMs < nowMs - MINORITY_MS && !isolated) {
      resumingUntilMs = nowMs + RESUME_MS;
    }
    lastTickMs = nowMs;
    minoritySinceMs =
        broker.members().hasLostController() || broker.members().isInMinority()
            ? Math.min(minoritySinceMs, nowMs)
            : Long.MAX_VALUE;
    isolated =
        nowMs >= resumingUntilMs
            && minoritySinceMs != Long.MAX_VALUE
            && nowMs - minoritySinceMs >= MINORITY_MS;
    if (isolated) {
      cutOff(MINORITY);
    }
  }

  private void cutOff(String reason) {
    cutOffs.incrementAndGet();
    close(info -> true, reason);
  }

  int cutOffs() {
    return cutOffs.get();
  }

  /** Returns whether the node refuses clients because it is cut off from its cluster. */
  public boolean isIsolated() {
    return isolated || !broker.membership().isMember();
  }

  /** Returns whether an operator has closed the AMQP ports. */
  public boolean isSuspended() {
    return suspended;
  }

  public void setSuspended(boolean suspended) {
    this.suspended = suspended;
  }

  /** Counts a new connection on this node, or throws 530. */
  synchronized void admit(String vhost, String user) {
    Definitions definitions = broker.definitions();
    if (isolated) {
      throw new AmqpException(ReplyCode.CONNECTION_FORCED, MINORITY);
    } else if (!broker.membership().isMember()) {
      throw new AmqpException(ReplyCode.CONNECTION_FORCED, EXPELLED);
    } else if (broker.isInMaintenance()) {
      throw new AmqpException(ReplyCode.CONNECTION_FORCED, MAINTENANCE);
    }
    checkLimit(
        List.of(),
        broker.config().connectionMax(),
        "connection refused: node connection limit (",
        ") is reached");
    checkLimit(
        List.of("vhost", vhost),
        definitions.limit(vhost, "", "max-connections"),
        "access to vhost '" + vhost + "' refused for user '" + user + "': connection limit (",
        ") is reached");
    checkLimit(
        List.of("user", user),
        definitions.limit("", user, "max-connections"),
        "connection refused for user '" + user + "': user connection limit (",
        ") is reached");
    countConnection(vhost, user, 1);
    connectionsOpened++;
  }

  synchronized void countConnection(String vhost, String user, int change) {
    Stream.of(List.<String>of(), List.of("vhost", vhost), List.of("user", user))
        .forEach(key -> count(key, change));
  }

  public synchronized void admitChannel(String user) {
    List<String> key = List.of("channels", user);
    checkLimit(
        key,
        broker.definitions().limit("", user, "max-channels"),
        "number of channels opened for user '"
            + user
            + "' has reached the maximum allowed user limit of (",
        ")");
    count(key, 1);
    channelsOpened++;
  }

  public synchronized void onChannelClosed(String user) {
    count(List.of("channels", user), -1);
    channelsClosed++;
  }

  private void checkLimit(List<String> key, long limit, String before, String after) {
    if (counts.getOrDefault(key, 0) >= limit) {
      throw new AmqpException(ReplyCode.NOT_ALLOWED, before + limit + after);
    }
  }

  private void count(List<String> key, int change) {
    counts.merge(key, change, (a, b) -> a + b == 0 ? null : a + b);
  }

  synchronized ChannelCounters totals(String vhost, BrokerWorker worker, String protocol) {
    return totals
        .computeIfAbsent(vhost, name -> new HashMap<>())
        .computeIfAbsent(new Source(worker, protocol), _ -> new ChannelCounters(null));
  }

  /** Counts traffic that belongs to no channel. */
  public synchronized void addTraffic(String vhost, Traffic traffic) {
    otherTraffic.merge(vhost, traffic, Traffic::plus);
    otherByProtocol.merge(ClientKind.AMQP.protocol(), traffic, Traffic::plus);
  }

  private synchronized void retireTraffic(String vhost) {
    Optional.ofNullable(traffic().get(vhost))
        .ifPresent(traffic -> otherTraffic.merge("", traffic, Traffic::plus));
    addByProtocol(totals.getOrDefault(vhost, Map.of()), otherByProtocol);
    totals.remove(vhost);
    otherTraffic.remove(vhost);
  }

  /** Returns the traffic since the node started, by vhost. Deleted vhosts share the empty name. */
  public synchronized Map<String, Traffic> traffic() {
    Map<String, Traffic> sums = new HashMap<>(otherTraffic);
    totals.forEach((vhost, loops) ->
        loops.values().forEach(counters -> sums.merge(vhost, counters.snapshot(), Traffic::plus)));
    return sums;
  }

  /** Returns the traffic since the node started, by the label of its protocol. */
  public synchronized Map<String, Traffic> trafficByProtocol() {
    Map<String, Traffic> sums = new HashMap<>(otherByProtocol);
    totals.values().forEach(sources -> addByProtocol(sources, sums));
    return sums;
  }

  private static void addByProtocol(
      Map<Source, ChannelCounters> sources, Map<String, Traffic> sums) {
    sources.forEach(
        (source, counters) -> sums.merge(source.protocol, counters.snapshot(), Traffic::plus));
  }

  public synchronized Churn churn() {
    return new Churn(
        connectionsOpened,
        connectionsOpened - counts.getOrDefault(List.of(), 0),
        channelsOpened,
        channelsClosed);
  }

  /** Returns the numbers of the open connections. */
  public CompletableFuture<List<ConnectionCounts>> sample() {
    Collection<ConnectionCounts> open = new ConcurrentLinkedQueue<>();
    return forEach(
            all,
            connection -> {
              if (connection.isOpen()) {
                open.add(connection.protocol().counts());
              }
            })
        .thenApply(_ -> List.copyOf(open));
  }

  public CompletableFuture<List<ConnectionInfo>> describe() {
    return describe("", info -> true);
  }

  /** Describes the open connections that match. A name, unless it is empty, makes that cheap. */
  public CompletableFuture<List<ConnectionInfo>> describe(
      String name, Predicate<ConnectionInfo> filter) {
    return select(named(name), filter, connection -> {});
  }

  private Collection<ClientSocket> named(String name) {
    if (name.isEmpty()) {
      return all;
    }
    Matcher peerPort = PEER_PORT.matcher(name);
    int port = peerPort.find() ? Integer.parseInt(peerPort.group(1)) : -1;
    return all.stream()
        .filter(client -> client.peer.getPort() == port && client.name().equals(name))
        .toList();
  }

  /** Closes the open connections that match with 320, and completes with those. */
  public CompletableFuture<List<ConnectionInfo>> close(
      Predicate<ConnectionInfo> filter, String reason) {
    return close("", filter, reason);
  }

  /** Closes only the connections of a name, unless it is empty. */
  public CompletableFuture<List<ConnectionInfo>> close(
      String name, Predicate<ConnectionInfo> filter, String reason) {
    return select(
        named(name),
        filter,
        connection ->
            connection.protocol().fail(new AmqpException(ReplyCode.CONNECTION_FORCED, reason)));
  }

  /** Closes every connection, and completes when what they have sent is stored. */
  public CompletableFuture<Void> shutDown() {
    return closeAll(all, SHUTDOWN);
  }

  /** Like {@link #shutDown()}, for the clients of a plug-in that is being disabled. */
  public CompletableFuture<Void> shutDown(ClientKind kind) {
    return closeAll(
        all.stream().filter(client -> client.kind() == kind).toList(), "the plug-in was disabled");
  }

  /** Like {@link #shutDown}, for a node that enters maintenance mode. */
  public CompletableFuture<Void> drain() {
    return closeAll(all, MAINTENANCE);
  }

  /** Returns whether a connection is closed because the node stops or enters maintenance mode. */
  public static boolean isStopping(AmqpException error) {
    return error.detail().equals(SHUTDOWN) || error.detail().equals(MAINTENANCE);
  }

  private static CompletableFuture<Void> closeAll(Collection<ClientSocket> clients, String reason) {
    CompletableFuture<?>[] ended =
        clients.stream().map(ClientSocket::ended).toArray(CompletableFuture<?>[]::new);
    forEach(
        clients,
        connection ->
            connection.protocol().fail(new AmqpException(ReplyCode.CONNECTION_FORCED, reason)));
    return CompletableFuture.allOf(ended);
  }

  private CompletableFuture<List<ConnectionInfo>> select(
      Collection<ClientSocket> clients,
      Predicate<ConnectionInfo> filter,
      Consumer<ClientSocket> action) {
    Collection<ConnectionInfo> selected = new ConcurrentLinkedQueue<>();
    return forEach(
            clients,
            connection -> {
              ConnectionInfo info = connection.isOpen() ? connection.protocol().describe() : null;
              if (info != null && filter.test(info)) {
                selected.add(info);
                action.accept(connection);
              }
            })
        .thenApply(_ -> List.copyOf(selected));
  }

  private static CompletableFuture<Void> forEach(
      Collection<ClientSocket> clients, Consumer<ClientSocket> action) {
    return CompletableFuture.allOf(
        clients.stream()
            .collect(Collectors.groupingBy(connection -> connection.worker.loop()))
            .entrySet()
            .stream()
            .map(loop ->
                CompletableFuture.runAsync(() -> loop.getValue().forEach(action), loop.getKey()))
            .toArray(CompletableFuture<?>[]::new));
  }
}
