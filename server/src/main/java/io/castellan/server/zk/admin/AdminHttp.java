package io.castellan.server.zk.admin;

import io.castellan.server.http.HttpCall;
import io.castellan.server.http.HttpListener;
import io.castellan.server.http.HttpService;
import io.castellan.server.net.Transport;
import io.castellan.server.tls.TlsPort;
import io.castellan.zk.protocol.data.Id;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The AdminServer, which serves commands over HTTP and responds with JSON (ZOOKEEPER-1346). As in
 * Apache ZooKeeper, an unknown or failed command normally returns status 200 with an {@code error}
 * field, while the privileged commands use HTTP error codes.
 */
public final class AdminHttp implements HttpService, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(AdminHttp.class);
  private static final String JSON = "application/json";
  private static final int METHOD_NOT_ALLOWED = 405;
  private static final int NOT_FOUND = 404;
  private static final int FAILED = 500;
  private static final int BUSY = 503;

  /** Limit on concurrent responses that list all connections, sessions or watches. */
  private static final int MAX_LARGE = 4;

  private static final String ALLOW = "GET, HEAD, POST, OPTIONS";

  private final AdminRooms rooms;
  private final CommandTable commands;
  private final AdminAccess access;
  private final String url;
  private final AtomicInteger large = new AtomicInteger();
  private @Nullable HttpListener listener;

  /**
   * Creates the server without binding its port.
   *
   * @param url the path prefix of all commands, such as {@code /commands}
   */
  public AdminHttp(AdminRooms rooms, AdminAccess access, SnapshotCommands snapshots, String url) {
    this.rooms = rooms;
    this.access = access;
    this.url = url.endsWith("/") ? url.substring(0, url.length() - 1) : url;
    List<AdminCommand> all = new ArrayList<>(new ServerCommands(rooms).all());
    all.addAll(new ConnectionCommands(rooms).all());
    all.addAll(snapshots.all());
    this.commands = new CommandTable(all);
  }

  /**
   * Binds the port and starts serving.
   *
   * @param idleMs the idle timeout of a connection
   * @param tls the port's TLS configuration, or null for plain HTTP
   * @throws IOException if the port cannot be bound; the message includes the address
   */
  public void listen(
      Transport transport, InetSocketAddress address, int idleMs, @Nullable TlsPort tls)
      throws IOException {
    listener = HttpListener.bind(transport, address, idleMs, tls, this);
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
      call.answer(NOT_FOUND, "text/plain", "Not found. The commands are listed at " + url + "\n");
    }
  }

  private void handleListing(HttpCall call) {
    switch (call.method()) {
      case "GET", "HEAD" -> call.answer(CommandAnswer.OK, "text/html;charset=utf-8", listing());
      default -> refuseMethod(call);
    }
  }

  private String listing() {
    StringBuilder html = new StringBuilder();
    for (String name : commands.primaryNames()) {
      html.append("<a href=\"").append(url).append('/').append(name).append("\">");
      html.append(name).append("</a>\n<br/>\n");
    }
    return html.toString();
  }

  private void handleCommand(HttpCall call, String name) {
    AdminCommand command = commands.find(name);
    switch (call.method()) {
      case "GET", "HEAD", "POST" -> {}
      default -> {
        refuseMethod(call);
        return;
      }
    }
    if (command == null) {
      answer(call, name, CommandAnswer.error("Unknown command: " + name));
    } else if (!command.method().equals(call.method().equals("HEAD") ? "GET" : call.method())) {
      refuseMethod(call);
    } else if (command.needsServing()) {
      rooms.query(
          rooms::isServing,
          serving -> {
            if (serving) {
              dispatch(call, command);
            } else {
              answer(call, name, CommandAnswer.error(AdminRooms.NOT_SERVING));
            }
          },
          () -> answer(call, name, CommandAnswer.failed()));
    } else {
      dispatch(call, command);
    }
  }

  private void dispatch(HttpCall call, AdminCommand command) {
    if (command.privileged()) {
      runPrivileged(call, command);
    } else if (command.large()) {
      runLarge(call, command);
    } else {
      run(call, command);
    }
  }

  /**
   * Handles a method that no command supports. TRACE is forbidden because it would echo request
   * headers.
   */
  private static void refuseMethod(HttpCall call) {
    switch (call.method()) {
      case "OPTIONS" -> call.answer(CommandAnswer.OK, null, Map.of("Allow", ALLOW), "");
      case "TRACE" -> call.answer(AdminAccess.FORBIDDEN, null, "");
      default -> call.answer(METHOD_NOT_ALLOWED, null, Map.of("Allow", ALLOW), "");
    }
  }

  /**
   * Runs a command under the concurrency limit. With a hundred thousand watches, the response and
   * the data it is built from each take megabytes.
   */
  private void runLarge(HttpCall call, AdminCommand command) {
    if (large.incrementAndGet() > MAX_LARGE) {
      large.decrementAndGet();
      answer(
          call,
          command.name(),
          CommandAnswer.error(
              BUSY,
              "Too many concurrent requests: "
                  + MAX_LARGE
                  + " large responses are already in flight. Try again later"));
      return;
    }
    call.onEnd(large::decrementAndGet);
    run(call, command);
  }

  private void runPrivileged(HttpCall call, AdminCommand command) {
    List<Id> identities = access.identities(call);
    if (identities == null) {
      answer(call, command.name(), access.refusal(call));
      return;
    }
    rooms.look(
        () -> access.mayDoAll(rooms.ensemble().tree().image().root().acl(), identities),
        allowed -> {
          if (allowed) {
            run(call, command);
          } else {
            answer(
                call, command.name(), CommandAnswer.error(AdminAccess.FORBIDDEN, "Not authorized"));
          }
        });
  }

  private static void run(HttpCall call, AdminCommand command) {
    command.action().run(call, answer -> answer(call, command.name(), answer));
  }

  private static void answer(HttpCall call, String name, CommandAnswer answer) {
    Path file = answer.file();
    if (file != null) {
      call.answerFile("application/octet-stream", answer.headers(), file);
      return;
    }
    Map<String, @Nullable Object> keys = new LinkedHashMap<>(answer.keys());
    keys.put("command", name);
    keys.put("error", answer.error());
    String text;
    try {
      text = JsonText.of(keys);
    } catch (UncheckedIOException e) {
      // An exception that reached the lane would stop the server, which a read-only command must
      // not do.
      log.error("Failed to serialize the AdminServer response as JSON command={}", name, e);
      call.answer(FAILED, null, "");
      return;
    }
    call.answer(answer.status(), JSON, answer.headers(), text);
  }

  @Override
  public void close() {
    if (listener != null) {
      listener.close();
    }
  }
}
