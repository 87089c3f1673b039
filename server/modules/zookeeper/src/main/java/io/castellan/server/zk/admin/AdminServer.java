package io.castellan.server.zk.admin;

import io.castellan.server.http.HttpCall;
import io.castellan.server.http.HttpListener;
import io.castellan.server.http.HttpRequestHandler;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.zk.protocol.data.Id;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The AdminServer, which serves commands over HTTP and responds with JSON (ZOOKEEPER-1346). As in
 * Apache ZooKeeper, an unknown or failed command normally returns status 200 with an {@code error}
 * field, while the privileged commands use HTTP error codes.
 */
public final class AdminServer implements HttpRequestHandler, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AdminServer.class);
  private static final String JSON = "application/json";
  private static final int METHOD_NOT_ALLOWED = 405;
  private static final int NOT_FOUND = 404;
  private static final int INTERNAL_SERVER_ERROR = 500;
  private static final int SERVICE_UNAVAILABLE = 503;

  /** Limit on concurrent responses that list all connections, sessions or watches. */
  private static final int MAX_LARGE_RESPONSES_IN_FLIGHT = 4;

  /** How long a restore waits for the election that the restore of another member has caused. */
  private static final int RESTORE_WAIT_MS = 10_000;

  private static final int POLL_MS = 100;

  private static final String ALLOW = "GET, HEAD, POST, OPTIONS";

  private final AdminContext context;

  /** The commands by primary name and by alias. */
  private final Map<String, AdminServerCommand> commands = new HashMap<>();

  private final AdminServerAuthorizer authorizer;
  private final String url;
  private final AtomicInteger largeResponsesInFlight = new AtomicInteger();
  private @Nullable HttpListener listener;

  /**
   * Creates the server without binding its port.
   *
   * @param url the path prefix of all commands, such as {@code /commands}
   */
  public AdminServer(
      AdminContext context,
      AdminServerAuthorizer authorizer,
      SnapshotCommands snapshots,
      String url) {
    this.context = context;
    this.authorizer = authorizer;
    this.url = url.endsWith("/") ? url.substring(0, url.length() - 1) : url;
    List<AdminServerCommand> all = new ArrayList<>(new StatusCommands(context).all());
    all.addAll(new ConnectionCommands(context).all());
    all.addAll(snapshots.all());
    for (AdminServerCommand command : all) {
      for (String name : command.names()) {
        if (commands.put(name, command) != null) {
          throw new IllegalStateException(
              "AdminServer command name " + name + " is registered twice");
        }
      }
    }
  }

  /**
   * Binds the port and starts serving.
   *
   * @param idleTimeoutMs the idle timeout of a connection
   * @param tls the port's TLS configuration, or null for plain HTTP
   * @throws IOException if the port cannot be bound; the message includes the address
   */
  public void listen(
      NettyTransport transport,
      InetSocketAddress address,
      int idleTimeoutMs,
      @Nullable ListenerTlsMode tls)
      throws IOException {
    listener = HttpListener.bind(transport, address, idleTimeoutMs, tls, this);
  }

  /** Returns the bound address, or null before {@link #listen}. */
  public @Nullable InetSocketAddress address() {
    return listener == null ? null : listener.address();
  }

  @Override
  public void handle(HttpCall call) {
    String path = call.path();
    if (path.equals(url) || path.equals(url + "/")) {
      handleListing(call);
    } else if (path.startsWith(url + "/")) {
      handleCommand(call, path.substring(url.length() + 1));
    } else {
      call.respond(NOT_FOUND, "text/plain", "Not found. The commands are listed at " + url + "\n");
    }
  }

  private void handleListing(HttpCall call) {
    switch (call.method()) {
      case "GET", "HEAD" -> call.respond(CommandResponse.OK, "text/html;charset=utf-8", listing());
      default -> rejectMethod(call);
    }
  }

  private String listing() {
    return commands.values().stream()
        .map(AdminServerCommand::name)
        .distinct()
        .sorted()
        .map(name -> "<a href=\"" + url + "/" + name + "\">" + name + "</a>\n<br/>\n")
        .collect(Collectors.joining());
  }

  private void handleCommand(HttpCall call, String name) {
    AdminServerCommand command = commands.get(name);
    switch (call.method()) {
      case "GET", "HEAD", "POST" -> {}
      default -> {
        rejectMethod(call);
        return;
      }
    }
    if (command == null) {
      respond(call, name, CommandResponse.error("Unknown command: " + name));
    } else if (!command.method().equals(call.method().equals("HEAD") ? "GET" : call.method())) {
      rejectMethod(call);
    } else if (command.requiresServing()) {
      dispatchIfServing(call, name, command, command.method().equals("POST") ? RESTORE_WAIT_MS : 0);
    } else {
      dispatch(call, command);
    }
  }

  private void dispatchIfServing(
      HttpCall call, String name, AdminServerCommand command, int waitMs) {
    context.query(
        context::isServing,
        serving -> {
          if (serving) {
            dispatch(call, command);
          } else if (waitMs > 0) {
            Runnable retry = () -> dispatchIfServing(call, name, command, waitMs - POLL_MS);
            context.lane().execute(() -> context.lane().schedule(POLL_MS, retry));
          } else {
            respond(call, name, CommandResponse.error(AdminContext.NOT_SERVING));
          }
        },
        () -> respond(call, name, CommandResponse.failed()));
  }

  private void dispatch(HttpCall call, AdminServerCommand command) {
    if (command.privileged()) {
      runPrivileged(call, command);
    } else if (command.large()) {
      runLarge(call, command);
    } else {
      run(call, command);
    }
  }

  /**
   * Responds to a request whose HTTP method no command supports. TRACE gets 403 Forbidden, because
   * a TRACE response would echo the request headers.
   */
  private static void rejectMethod(HttpCall call) {
    switch (call.method()) {
      case "OPTIONS" -> call.respond(CommandResponse.OK, null, Map.of("Allow", ALLOW), "");
      case "TRACE" -> call.respond(AdminServerAuthorizer.FORBIDDEN, null, "");
      default -> call.respond(METHOD_NOT_ALLOWED, null, Map.of("Allow", ALLOW), "");
    }
  }

  /**
   * Runs a command with a large response, or responds with 503 if too many are already in flight.
   * With a hundred thousand watches, the response and the data it is built from each take
   * megabytes.
   */
  private void runLarge(HttpCall call, AdminServerCommand command) {
    if (largeResponsesInFlight.incrementAndGet() > MAX_LARGE_RESPONSES_IN_FLIGHT) {
      largeResponsesInFlight.decrementAndGet();
      respond(
          call,
          command.name(),
          CommandResponse.error(
              SERVICE_UNAVAILABLE,
              "Too many concurrent requests: "
                  + MAX_LARGE_RESPONSES_IN_FLIGHT
                  + " large responses are already in flight. Try again later"));
      return;
    }
    call.onEnd(largeResponsesInFlight::decrementAndGet);
    run(call, command);
  }

  private void runPrivileged(HttpCall call, AdminServerCommand command) {
    List<Id> identities = authorizer.authenticate(call);
    if (identities == null) {
      respond(call, command.name(), authorizer.unauthorizedResponse(call));
      return;
    }
    context.readOnLane(
        () ->
            authorizer.hasAllPermissions(
                context.ensemble().tree().image().root().acl(), identities),
        allowed -> {
          if (allowed) {
            run(call, command);
          } else {
            respond(
                call,
                command.name(),
                CommandResponse.error(AdminServerAuthorizer.FORBIDDEN, "Not authorized"));
          }
        });
  }

  private static void run(HttpCall call, AdminServerCommand command) {
    command.action().run(call, response -> respond(call, command.name(), response));
  }

  private static void respond(HttpCall call, String name, CommandResponse response) {
    Path file = response.file();
    if (file != null) {
      call.respondWithFile("application/octet-stream", response.headers(), file);
      return;
    }
    Map<String, @Nullable Object> fields = new LinkedHashMap<>(response.fields());
    fields.put("command", name);
    fields.put("error", response.error());
    String text;
    try {
      text = AdminServerJsonWriter.of(fields);
    } catch (UncheckedIOException e) {
      // Respond with an error instead of throwing, because an uncaught exception on the ensemble
      // lane would stop the server.
      log.error("Failed to serialize the AdminServer response as JSON command={}", name, e);
      call.respond(INTERNAL_SERVER_ERROR, null, "");
      return;
    }
    call.respond(response.status(), JSON, response.headers(), text);
  }

  @Override
  public void close() {
    if (listener != null) {
      listener.close();
    }
  }
}
