package io.castellan.compat.deployment;

import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;

/**
 * A simulated container network: Linux network namespaces that are connected by a bridge and have
 * no route to the outside. The bridge has its own namespace, which acts as the container host.
 * Clients run in that namespace, and container ports are published there. A shared hosts file
 * replaces DNS.
 */
public final class SimulatedContainerNetwork implements AutoCloseable {
  public static final String HOST_ADDRESS = "192.0.2.1";

  private final String hostNamespace = "castellan-" + UUID.randomUUID().toString().substring(0, 8);
  private final Path hostsFile;
  private final Map<String, String> addresses = new LinkedHashMap<>();
  private final Map<Integer, Process> forwarders = new LinkedHashMap<>();
  private final List<String> namespaces = new ArrayList<>();
  private final List<LinuxNamespaceContainer> containers = new ArrayList<>();

  public SimulatedContainerNetwork(Path directory) throws IOException {
    hostsFile = directory.resolve("hosts");
    addresses.put("localhost", "127.0.0.1");
    writeHostsFile();
    addNamespace(hostNamespace);
    ip(hostNamespace, "link add bridge0 type bridge");
    ip(hostNamespace, "address add " + HOST_ADDRESS + "/24 dev bridge0");
    ip(hostNamespace, "link set bridge0 up");
  }

  /**
   * Adds a network namespace with a new IP address, maps the given host names to that address, and
   * returns the namespace's name.
   */
  public String attach(List<String> names) throws IOException {
    int number = namespaces.size() + 1;
    String namespace = hostNamespace + "-" + number;
    addNamespace(namespace);
    ip(hostNamespace, "link add veth" + number + " type veth peer name eth0 netns " + namespace);
    ip(hostNamespace, "link set veth" + number + " master bridge0 up");
    ip(namespace, "address add 192.0.2." + number + "/24 dev eth0");
    ip(namespace, "link set eth0 up");
    names.forEach(name -> addresses.put(name, "192.0.2." + number));
    writeHostsFile();
    return namespace;
  }

  /** Disconnects a container's network namespace, so that packets to its address are dropped. */
  void detach(String namespace) {
    ip(namespace, "link set eth0 down");
  }

  /** Returns the IP address of a name that {@link #attach} has mapped. */
  public String address(String name) {
    return Objects.requireNonNull(addresses.get(name));
  }

  /** Cuts a namespace off from the others without its noticing, or connects it again. */
  public void setPartitioned(String namespace, boolean partitioned) {
    String link = "veth" + (namespaces.indexOf(namespace) + 1);
    ip(hostNamespace, "link set " + link + (partitioned ? " nomaster" : " master bridge0"));
  }

  /**
   * Forwards a port of the host to a container, in place of any earlier forwarding of that port.
   */
  void publish(int hostPort, String name, int port) throws IOException {
    Process previous = forwarders.remove(hostPort);
    if (previous != null) {
      stop(previous);
    }
    ExternalCommand socat =
        onHost("socat", "TCP-LISTEN:" + hostPort + ",fork,reuseaddr")
            .with("TCP:" + Objects.requireNonNull(addresses.get(name)) + ":" + port);
    forwarders.put(
        hostPort,
        new ProcessBuilder(socat.words()).redirectError(ProcessBuilder.Redirect.DISCARD).start());
    Await.until(
        "socat to listen",
        Duration.ofSeconds(30),
        () -> !onHost("ss", "-Hltn", "sport", "=", ":" + hostPort).output().isBlank());
  }

  /**
   * Returns a command that runs a locally installed program in the network namespace that simulates
   * the container host.
   */
  public ExternalCommand onHost(String... command) {
    return ExternalCommand.of("ip", "netns", "exec", hostNamespace, "sh", "-c")
        .with("mount --bind \"$0\" /etc/hosts && exec \"$@\"", hostsFile.toString())
        .with(command);
  }

  Path hostsFile() {
    return hostsFile;
  }

  /** Registers a container so that it is killed when this network is closed. */
  void register(LinuxNamespaceContainer container) {
    containers.add(container);
  }

  @Override
  public void close() {
    containers.forEach(LinuxNamespaceContainer::kill);
    forwarders.values().forEach(SimulatedContainerNetwork::stop);
    namespaces.forEach(
        namespace -> ExternalCommand.of("ip", "netns", "delete", namespace).output());
  }

  private void addNamespace(String namespace) {
    ExternalCommand.of("ip", "netns", "add", namespace).output();
    namespaces.add(namespace);
    ip(namespace, "link set lo up");
  }

  private void writeHostsFile() throws IOException {
    Files.write(
        hostsFile,
        addresses.entrySet().stream().map(e -> e.getValue() + " " + e.getKey()).toList());
  }

  private static void ip(String namespace, String arguments) {
    ExternalCommand.of("ip", "-n", namespace).with(arguments.split(" ", -1)).output();
  }

  private static void stop(Process forwarder) {
    forwarder.descendants().forEach(ProcessHandle::destroyForcibly);
    forwarder.destroyForcibly().onExit().join();
  }
}
