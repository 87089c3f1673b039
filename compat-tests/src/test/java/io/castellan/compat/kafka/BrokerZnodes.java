package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.client.ZnodeStatusPrinter;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.testing.Await;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the brokers' znodes with Apache ZooKeeper's client, and waits for them to change. */
final class BrokerZnodes implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern CONTROLLER = Pattern.compile("\"brokerid\":(\\d)");

  private final String connect;
  private final ApacheCliToolRunner client =
      ApacheCliToolRunner.withTestClients(ApacheRelease.ZOOKEEPER_3_6_3).withSharedClassLoader();

  BrokerZnodes(String connect) {
    this.connect = connect;
  }

  /** Waits until exactly these brokers are registered in ZooKeeper. */
  void awaitRegistered(Integer... ids) {
    String expected = List.of(ids).toString();
    Await.until(
        "/brokers/ids to be " + expected,
        TIMEOUT,
        () -> read("/brokers/ids").startsWith(expected + " "));
  }

  /** Waits until the given broker is the controller. */
  void awaitController(int id) {
    Await.until("broker " + id + " to be the controller", TIMEOUT, () -> controller() == id);
  }

  /** Waits until a znode has been deleted. */
  void awaitDeleted(String path) {
    Await.until(path + " to be deleted", TIMEOUT, () -> read(path).equals("none"));
  }

  int controller() {
    Matcher matcher = CONTROLLER.matcher(read("/controller"));
    return matcher.find() ? Integer.parseInt(matcher.group(1)) : -1;
  }

  /** Returns the id of the ZooKeeper session that owns the broker's registration. */
  String session(int id) {
    return read("/brokers/ids/" + id).split(" ", 3)[1];
  }

  /** Reads a znode with {@link ZnodeStatusPrinter} and returns that program's output line. */
  String read(String path) {
    CliToolResult run =
        client.run(ZnodeStatusPrinter.class.getName(), List.of(connect, path), List.of(), false);
    assertEquals(0, run.exitCode(), run::toString);
    return run.out().strip();
  }

  @Override
  public void close() {
    client.close();
  }
}
