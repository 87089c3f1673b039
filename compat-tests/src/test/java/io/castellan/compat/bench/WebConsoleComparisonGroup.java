package io.castellan.compat.bench;

import io.castellan.compat.harness.PortAllocator;
import io.castellan.compat.harness.SingleBrokerClusterProcesses;
import io.castellan.compat.harness.TempServerDirectories;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;

/**
 * Three servers with empty directories: one with the web console, and two without. The ratio
 * between the latter two is the control, which shows the noise of a measurement.
 */
final class WebConsoleComparisonGroup implements AutoCloseable {
  private enum Variant {
    DISABLED,
    ENABLED,
    DISABLED_AGAIN
  }

  /** The result of one measurement on each of the three servers. */
  record Values(double disabled, double enabled, double disabledAgain) {}

  private final TempServerDirectories workspace;
  private final Map<Variant, BenchmarkTarget> servers = new EnumMap<>(Variant.class);

  /** Creates a group without running servers. Closing it also closes the workspace. */
  WebConsoleComparisonGroup(TempServerDirectories workspace) {
    this.workspace = workspace;
  }

  /**
   * Starts the servers one after another.
   *
   * @param index rotates the order, so that each server takes every position equally often
   * @param onStarted is called for each server before the next one starts
   */
  void start(int index, List<String> brokerConfig, Consumer<BenchmarkTarget> onStarted) {
    List<Variant> order = new ArrayList<>(List.of(Variant.values()));
    Collections.rotate(order, index);
    for (Variant variant : order) {
      List<String> config = new ArrayList<>(brokerConfig);
      if (variant == Variant.ENABLED) {
        config.add("castellan.console.listener=127.0.0.1:" + PortAllocator.free());
      }
      BenchmarkTarget server =
          new BenchmarkTarget(
              variant.name(),
              SingleBrokerClusterProcesses.castellan(
                  workspace.directory(variant.name()), config, List.of()));
      servers.put(variant, server);
      onStarted.accept(server);
    }
  }

  List<BenchmarkTarget> servers() {
    return List.copyOf(servers.values());
  }

  Values measure(ToDoubleFunction<BenchmarkTarget> measurement) {
    return new Values(
        measurement.applyAsDouble(server(Variant.DISABLED)),
        measurement.applyAsDouble(server(Variant.ENABLED)),
        measurement.applyAsDouble(server(Variant.DISABLED_AGAIN)));
  }

  private BenchmarkTarget server(Variant variant) {
    return Objects.requireNonNull(servers.get(variant));
  }

  @Override
  public void close() {
    servers.values().forEach(server -> server.servers().kafka().kill());
    workspace.close();
  }
}
