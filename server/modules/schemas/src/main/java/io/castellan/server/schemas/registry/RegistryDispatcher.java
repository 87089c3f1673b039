package io.castellan.server.schemas.registry;

import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.lane.Clock;
import io.castellan.server.schemas.registry.api.RegistryApi;
import io.castellan.server.schemas.registry.api.RegistryResponse;
import io.castellan.server.schemas.registry.api.RegistryUser;
import io.castellan.server.schemas.registry.core.RegistryChange;
import io.castellan.server.schemas.registry.core.RegistryException;
import io.castellan.server.schemas.registry.core.RegistryState;
import io.castellan.server.schemas.registry.store.SchemaStore;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs requests. Each kind of slow work has threads of its own, so that it delays no lookup by id:
 * checking a password, parsing schemas, and waiting for the topic. Thread-safe.
 */
final class RegistryDispatcher implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RegistryDispatcher.class);

  /** Few, because parsing a large schema takes many times its size. */
  private static final int THREADS = 2;

  private static final int MAX_WAITING = 4096;

  /**
   * A request.
   *
   * @param authorization the header, or empty; secret
   * @param body returns null once the client has gone, so that a waiting request holds no body
   */
  record Call(
      String method,
      String target,
      String authorization,
      @Nullable X500Principal certificate,
      InetAddress client,
      Supplier<byte @Nullable []> body) {
    @Override
    public String toString() {
      return method + " " + target;
    }
  }

  private final RegistryApi api;
  private final BoundedWorkerPool readers =
      new BoundedWorkerPool("schema-registry", THREADS, MAX_WAITING);
  private final BoundedWorkerPool checkers =
      new BoundedWorkerPool("schema-registry-login", THREADS, MAX_WAITING);
  private final BoundedWorkerPool parsers =
      new BoundedWorkerPool("schema-registry-parse", THREADS, MAX_WAITING);
  private final BoundedWorkerPool writer =
      new BoundedWorkerPool("schema-registry-log", 1, MAX_WAITING);
  private final AtomicBoolean refreshing = new AtomicBoolean();
  private final SchemaStore store;
  private final RegistryAuthenticator logins;
  private final Clock clock;

  RegistryDispatcher(
      RegistryApi api, SchemaStore store, RegistryAuthenticator logins, Clock clock) {
    this.api = api;
    this.store = store;
    this.logins = logins;
    this.clock = clock;
  }

  /** Starts to read what is new in the topic, unless that is under way. */
  void refresh() {
    Runnable task =
        () -> {
          refreshing.set(false);
          store.refresh();
        };
    if (refreshing.compareAndSet(false, true) && !writer.tryExecute(task)) {
      refreshing.set(false);
    }
  }

  CompletableFuture<RegistryResponse> submit(Call call) {
    CompletableFuture<RegistryResponse> reply = new CompletableFuture<>();
    long arrivalMs = clock.monotonicMs();
    BoundedWorkerPool pool =
        call.method.equals("POST") || call.target.contains("format=") ? parsers : readers;
    RegistryUser known = logins.tryIdentify(call.authorization, call.certificate, call.client);
    if (known != null) {
      execute(pool, call, reply, () -> serve(call, known, arrivalMs, reply));
    } else {
      execute(
          checkers,
          call,
          reply,
          () -> {
            RegistryUser caller = logins.logIn(call.authorization, call.client);
            execute(pool, call, reply, () -> serve(call, caller, arrivalMs, reply));
          });
    }
    return reply;
  }

  private void serve(
      Call call, RegistryUser caller, long arrivalMs, CompletableFuture<RegistryResponse> reply) {
    RegistryResponse quick = tryServe(call, caller);
    if (quick != null) {
      reply.complete(quick);
    } else {
      execute(
          writer,
          call,
          reply,
          () -> reply.complete(store.run(state -> decide(state, call, caller), arrivalMs)));
    }
  }

  /** Returns null if the request needs the topic. */
  private @Nullable RegistryResponse tryServe(Call call, RegistryUser caller) {
    boolean current = store.trySync();
    RegistryState state = store.state();
    if (state == null) {
      return null;
    }
    try {
      RegistryChange<RegistryResponse> change = decide(state, call, caller);
      return change.records().isEmpty() && (current || !call.method.equals("PUT"))
          ? change.result()
          : null;
    } catch (RegistryException refusal) {
      if (current ? !store.mayLackTopic(refusal) : !mayBeOutdated(refusal)) {
        throw refusal;
      }
      return null;
    }
  }

  /** A client may take "no such schema" as final, and skip the record that has its id. */
  private static boolean mayBeOutdated(RegistryException refusal) {
    return switch (refusal.code()) {
      case RegistryException.NO_ROUTE, RegistryException.NO_CONFIG, RegistryException.NO_MODE ->
          false;
      default -> refusal.status() == 404 || refusal.status() == 409 || refusal.status() == 422;
    };
  }

  private RegistryChange<RegistryResponse> decide(
      RegistryState state, Call call, RegistryUser caller) {
    byte[] body = call.body.get();
    if (body == null) {
      throw new RegistryException(RegistryException.BAD_REQUEST, "The client has disconnected");
    }
    return api.serve(state, caller, call.method, call.target, body);
  }

  private static void execute(
      BoundedWorkerPool pool, Call call, CompletableFuture<RegistryResponse> reply, Runnable task) {
    Runnable guarded =
        () -> {
          try {
            task.run();
          } catch (RegistryException refusal) {
            if (refusal.code() == RegistryException.FORBIDDEN) {
              log.info(
                  "Denied a schema registry request reason=[{}] client={}",
                  refusal.getMessage(),
                  call.client.getHostAddress());
            }
            reply.complete(RegistryResponse.of(refusal));
          } catch (RuntimeException | StackOverflowError | LinkageError e) {
            log.error("Failed to serve a schema registry request request=[{}]", call, e);
            reply.complete(
                RegistryResponse.of(new RegistryException(500, "Internal Server Error")));
          }
        };
    if (!pool.tryExecute(guarded)) {
      reply.complete(
          RegistryResponse.of(
              new RegistryException(
                  RegistryException.UNAVAILABLE, "Too many requests are in progress")));
    }
  }

  @Override
  public void close() {
    checkers.close();
    readers.close();
    parsers.close();
    writer.close();
  }
}
