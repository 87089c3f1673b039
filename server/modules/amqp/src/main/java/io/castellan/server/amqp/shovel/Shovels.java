package io.castellan.server.amqp.shovel;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.config.ShovelConfig;
import io.castellan.server.amqp.config.ShovelSettings;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.frontend.Connections;
import io.castellan.server.amqp.message.MemoryPool;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.net.NettyTransport;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a node's static shovels, and the dynamic ones that it has claimed. Thread-safe. */
public final class Shovels implements AutoCloseable {
  /** The component of a dynamic shovel's runtime parameter. */
  public static final String COMPONENT = "shovel";

  public static final PeerService<Boolean, ShovelStatus.Report> STATUS =
      PeerService.of("shovel-status", Boolean.class, ShovelStatus.Report.class);

  /** Takes the key of a shovel's parameter. */
  public static final PeerService<Definition.Key, Boolean> RESTART =
      PeerService.of("shovel-restart", Definition.Key.class, Boolean.class);

  private static final Logger log = LoggerFactory.getLogger(Shovels.class);
  private static final long TICK_MS = 500;
  private static final long CLOSE_MS = 5000;

  /**
   * A shovel that was started. One that has ended by itself stays here, and so is not started
   * again.
   *
   * @param parameter null for a static shovel
   */
  private record Run(Shovel shovel, @Nullable Parameter parameter) {}

  private final AmqpBroker broker;
  private final Connections connections;
  private final ScheduledExecutorService executor;
  private final ShovelSettings settings;
  private final Function<Parameter, ShovelConfig> parser;
  private final ShovelConnector connector;
  private final ShovelClaims claims;
  private final Map<Definition.Key, Run> runs = new HashMap<>();
  private final Set<Parameter> unreadable = new HashSet<>();
  private final Set<Definition.Key> deleting = new HashSet<>();
  private final AtomicBoolean updateQueued = new AtomicBoolean();
  private boolean enabled;
  private boolean closed;

  /**
   * Begins to follow the definitions. Nothing runs before {@link #setEnabled}.
   *
   * @param parser reads a parameter that was valid when it was stored
   */
  public Shovels(
      AmqpBroker broker,
      Connections connections,
      NettyTransport transport,
      Function<Parameter, ShovelConfig> parser) {
    this.broker = broker;
    this.connections = connections;
    this.parser = parser;
    settings = broker.config().shovels(warning -> log.warn("{}", warning));
    executor = transport.eventLoops().next();
    MemoryPool memory = new MemoryPool(broker.memory().maxPublishBytes() * 3 / 2);
    connector = new ShovelConnector(broker, connections, transport, memory, settings.tlsOptions());
    claims = new ShovelClaims(broker);
    broker.peers().serve(STATUS, (link, _) -> completedFuture(report()));
    broker.peers().serve(RESTART, (link, key) -> completedFuture(stop(key)));
    broker.catalog().listen(this::onChange);
    executor.scheduleWithFixedDelay(this::update, TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
  }

  public synchronized void setEnabled(boolean on) {
    enabled = on;
    update();
  }

  private void onChange(@Nullable Definition old, @Nullable Definition now) {
    if ((old == null ? now : old) instanceof Parameter parameter
        && (parameter.component().equals(COMPONENT) || ShovelClaims.isClaim(parameter))) {
      // At once, so that a deleted shovel takes no message that is published after the response.
      stop(parameter.key());
      updateSoon();
    }
  }

  /** Stops a shovel. The next update starts it again if it is still wanted. */
  private synchronized boolean stop(Definition.Key key) {
    Run run = runs.get(key);
    if (run != null) {
      run.shovel.stop();
      updateSoon();
    }
    return run != null;
  }

  private void updateSoon() {
    try {
      if (updateQueued.compareAndSet(false, true)) {
        executor.execute(this::update);
      }
    } catch (RejectedExecutionException e) {
      // The node has stopped.
    }
  }

  /** Compares what runs with what should. */
  private synchronized void update() {
    updateQueued.set(false);
    if (closed) {
      return;
    }
    List<Parameter> dynamic =
        broker
            .definitions()
            .all(Parameter.class)
            .filter(parameter -> parameter.component().equals(COMPONENT))
            .toList();
    // The other nodes take over the shovels of one that is cut off.
    boolean member = !connections.isIsolated();
    if (member) {
      claims.update(dynamic, enabled && !broker.isInMaintenance());
    }
    for (Run run : runs.values()) {
      Parameter parameter = run.parameter;
      if (!enabled || (parameter != null && !(member && isCurrent(parameter)))) {
        run.shovel.stop();
      } else if (parameter != null && isComplete(run.shovel)) {
        delete(parameter.key());
      }
    }
    // A shovel's next run waits for the last, whose messages it would otherwise overtake.
    runs.values().removeIf(run -> run.shovel.isStopping() && run.shovel.ended().isDone());
    if (enabled) {
      for (ShovelConfig shovel : settings.shovels()) {
        runs.computeIfAbsent(
            Parameter.key("", COMPONENT, shovel.name()), key -> start(shovel, null));
      }
      unreadable.removeIf(parameter -> !isCurrent(parameter));
      dynamic.stream().filter(parameter -> member && isCurrent(parameter)).forEach(this::start);
    }
  }

  private boolean isCurrent(Parameter shovel) {
    return shovel.equals(broker.definitions().get(shovel.key())) && claims.isMine(shovel);
  }

  private static boolean isComplete(Shovel shovel) {
    return shovel.ended().getNow(false) && !shovel.isStopping();
  }

  private void delete(Definition.Key key) {
    if (deleting.add(key)) {
      broker
          .catalog()
          .submit(new Change.Delete(key))
          .whenCompleteAsync((changed, failure) -> onDeleted(key), executor);
    }
  }

  private synchronized void onDeleted(Definition.Key key) {
    deleting.remove(key);
  }

  private void start(Parameter parameter) {
    if (runs.containsKey(parameter.key()) || unreadable.contains(parameter)) {
      return;
    }
    try {
      runs.put(parameter.key(), start(parser.apply(parameter), parameter));
    } catch (RuntimeException e) {
      unreadable.add(parameter);
      log.warn(
          "Cannot start a shovel, which a later release may have stored name={} vhost={} reason={}",
          parameter.name(),
          parameter.vhost(),
          e.getMessage());
    }
  }

  private Run start(ShovelConfig config, @Nullable Parameter parameter) {
    Shovel shovel = new Shovel(config, connector);
    shovel.ended().thenRun(this::updateSoon);
    shovel.start();
    return new Run(shovel, parameter);
  }

  private synchronized ShovelStatus.Report report() {
    return new ShovelStatus.Report(
        runs.values().stream()
            .filter(run -> run.parameter != null || !isComplete(run.shovel))
            .map(Run::shovel)
            .filter(shovel -> !shovel.isStopping())
            .map(Shovel::status)
            .toList());
  }

  /** Stops the shovels, and waits until they have acknowledged what they have moved. */
  @Override
  public void close() {
    CompletableFuture<?>[] ends;
    synchronized (this) {
      closed = true;
      runs.values().forEach(run -> run.shovel.stop());
      ends =
          runs.values().stream()
              .map(run -> run.shovel.ended())
              .toArray(CompletableFuture<?>[]::new);
    }
    CompletableFuture.allOf(ends).completeOnTimeout(null, CLOSE_MS, TimeUnit.MILLISECONDS).join();
  }
}
