package io.castellan.compat.amqp;

import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.FreePorts;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * RabbitMQ and Erlang as conda-forge installs them.
 *
 * @param bin the directory that has both {@code rabbitmq-server} and {@code epmd}
 */
record RabbitInstallation(Path bin) {
  /** Keeps Erlang's ports on loopback, and its idle schedulers from taking the tests' CPU time. */
  private static final String ERLANG_FLAGS =
      "-kernel inet_dist_use_interface {127,0,0,1} +sbwt none +sbwtdcpu none +sbwtdio none";

  /** Looks in {@code castellan.rabbitmq.bin} if that property is set, and otherwise in PATH. */
  static Optional<RabbitInstallation> find() {
    String path =
        System.getProperty("castellan.rabbitmq.bin", System.getenv().getOrDefault("PATH", ""));
    // Castellan has a rabbitmq-server too, but no epmd.
    return Stream.of(path.split(File.pathSeparator))
        .map(Path::of)
        .filter(bin -> Files.isExecutable(bin.resolve("rabbitmq-server")))
        .filter(bin -> Files.isExecutable(bin.resolve("epmd")))
        .findFirst()
        .map(RabbitInstallation::new);
  }

  /** Returns the variables that the server and its tools need besides those of any node. */
  Map<String, String> environment(Path directory) throws IOException {
    Path resolver =
        Files.writeString(
            directory.resolve("erl_inetrc"),
            "{host, {127,0,0,1}, [\"localhost\"]}.\n{lookup, [file]}.\n");
    String toolPort = Integer.toString(FreePorts.free());
    Map<String, String> variables = new HashMap<>();
    variables.put("PATH", bin + File.pathSeparator + System.getenv("PATH"));
    variables.put("LANG", "C.UTF-8");
    variables.put("ERL_INETRC", resolver.toString());
    variables.put("ERL_EPMD_ADDRESS", "127.0.0.1");
    variables.put("ERL_EPMD_PORT", Integer.toString(FreePorts.free()));
    variables.put("RABBITMQ_CTL_DIST_PORT_MIN", toolPort);
    variables.put("RABBITMQ_CTL_DIST_PORT_MAX", toolPort);
    variables.put("RABBITMQ_CTL_ERL_ARGS", ERLANG_FLAGS);
    // By default, acknowledgement timeouts are checked once a minute.
    variables.put(
        "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", ERLANG_FLAGS + " -rabbit channel_tick_interval 500");
    // Makes the script exec Erlang, so that the pid that the harness ends is the server's.
    variables.put("RUNNING_UNDER_SYSTEMD", "true");
    return variables;
  }

  /** Starts Erlang's port mapper, which the server would otherwise leave behind as a daemon. */
  TestServer startPortMapper(Path directory, Map<String, String> environment) throws IOException {
    int port = Integer.parseInt(environment.getOrDefault("ERL_EPMD_PORT", ""));
    ReadinessProbe listening =
        () -> {
          try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
          }
        };
    return start(
        "epmd", Files.createDirectories(directory.resolve("epmd")), environment, listening);
  }

  TestServer start(
      String program, Path directory, Map<String, String> environment, ReadinessProbe ready) {
    List<String> command = List.of(bin.resolve(program).toString());
    return TestServer.start(program, command, directory, environment, ready, Duration.ofMinutes(3));
  }
}
