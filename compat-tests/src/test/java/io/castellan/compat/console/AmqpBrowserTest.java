package io.castellan.compat.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console's AMQP section in a browser, and the effects with RabbitMQ's Java client. */
@Tag("slow")
@ExtendWith(ProcessLeakCheck.class)
class AmqpBrowserTest {
  private static final String MARKUP = "<img src=x onerror=alert(1)><b id=injected>bold</b>";
  private static final Path SCREENSHOTS = Path.of("target", "console-screenshots");
  private static final int AMQP_PORT = FreePorts.free();
  private static final int MANAGEMENT_PORT = FreePorts.free();
  private static final int CONSOLE_PORT = FreePorts.free();

  private static TestServer node;
  private static HeadlessBrowser browser;
  private static Path downloads;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    HeadlessBrowser.requireInstalled();
    Path conf =
        Files.write(
            directory.resolve("rabbitmq.conf"),
            List.of(
                "listeners.tcp.default = 127.0.0.1:" + AMQP_PORT,
                "management.tcp.ip = 127.0.0.1",
                "distribution.listener.port_range.min = " + FreePorts.free(),
                "management.tcp.port = " + MANAGEMENT_PORT));
    Files.writeString(directory.resolve("enabled_plugins"), "[rabbitmq_shovel_management].");
    downloads = directory.resolve("downloads");
    List<String> properties =
        List.of(
            "castellan.amqp.enable=true",
            "castellan.amqp.config.file=" + conf,
            "castellan.console.listener=127.0.0.1:" + CONSOLE_PORT);
    node = CastellanLauncher.combinedUnder(List.of(), directory, FreePorts.free(), properties);
    browser = new HeadlessBrowser(directory.resolve("browser"), downloads);
    ReadinessProbe ready = ReadinessProbe.http(CONSOLE_PORT, "/health/ready");
    Await.until("the node to become ready", Duration.ofMinutes(1), ready::isReady);
  }

  @AfterEach
  void checkScripts() {
    // Leave the page, which would otherwise keep polling.
    assertEquals(List.of(), browser.open("about:blank").takeScriptErrors());
  }

  @AfterAll
  static void stop() {
    if (browser != null) {
      browser.close();
    }
    if (node != null) {
      node.close();
    }
  }

  @Test
  void operatorSetsUpAQueueAndRetriesADeadLetter() throws Exception {
    Connection worker = connect();
    Channel channel = worker.createChannel();
    channel.queueDeclare("failed", true, false, false, Map.of());
    logIn(MANAGEMENT_PORT, "/").expect("AMQP is healthy");

    browser
        .click("Queues")
        .click("Create queue")
        .type("Name", "jobs")
        .type("Arguments", "x-dead-letter-exchange=\nx-dead-letter-routing-key=failed")
        .click("Create queue")
        .expect("Created queue jobs.");
    browser
        .click("Exchanges")
        .click("Create exchange")
        .type("Name", "work")
        .select("Type", "topic")
        .click("Create exchange")
        .expect("Created exchange work.");
    browser
        .click("Add a binding")
        .type("Its name", "jobs")
        .type("Routing key", "job.*")
        .click("Bind")
        .expect("Bound queue jobs");
    browser
        .click("Publish a message")
        .type("Routing key", "other")
        .type("Body", MARKUP)
        .click("Publish")
        .expect("no queue is bound");
    browser.type("Routing key", "job.1").click("Publish").expect("Published the message.");

    GetResponse job = channel.basicGet("jobs", false);
    assertEquals(MARKUP, new String(job.getBody(), StandardCharsets.UTF_8));
    channel.basicReject(job.getEnvelope().getDeliveryTag(), false);
    browser.await("the dead letter", () -> channel.messageCount("failed") == 1);
    browser.click("Queues").click("failed").expectElement("[data-chart-source*=lengths] canvas");
    browser.click("Messages").expect(MARKUP, "by jobs: rejected");
    assertEquals(0, browser.count("#injected"));
    browser.click("Move back").confirm("out of queue failed").expect("Moved 1 message back.");
    assertEquals(1, channel.messageCount("jobs"));

    browser
        .click("Queues")
        .click("jobs")
        .click("Purge")
        .confirm("Purge queue jobs")
        .expect("Purged queue jobs.");
    assertEquals(0, channel.messageCount("jobs"));
    browser.click("Unbind").confirm("Remove the binding").expect("Only from the default exchange");
    browser.click("Delete queue").confirm("Delete queue jobs").expect("Deleted queue jobs.");
    assertEquals(0, browser.count("main a[href$='name=jobs']"));

    openConnection().click("Close connection").confirm("Close connection");
    browser.await("the connection to close", () -> !worker.isOpen());
    assertFalse(browser.click("Log out").expect("Password").text().contains("Queues"));
  }

  @Test
  void operatorFollowsABookmarkAndRestoresAShovel() throws Exception {
    try (Connection worker = connect()) {
      Channel channel = worker.createChannel();
      channel.queueDeclare("a/b c+", true, false, false, Map.of());
      channel.queueDeclare("audit", true, false, false, Map.of("x-queue-type", "stream"));
      for (int i = 0; i < 12; i++) {
        channel.basicPublish("", "a/b c+", null, MARKUP.getBytes(StandardCharsets.UTF_8));
      }
      String start = "http://127.0.0.1:" + MANAGEMENT_PORT + "/";
      logIn(MANAGEMENT_PORT, "/#/queues/%2F/a%2Fb%20c%2B").expect("a/b c+", "A classic queue");

      browser
          .open(start + "#/dynamic-shovels")
          .type("Name", MARKUP)
          .type("Source queue", "a/b c+")
          .type("Destination queue", "audit")
          .click("Save shovel")
          .confirm("Set shovel")
          .expect("Saved shovel", "Queue audit", "Running");
      assertEquals(0, browser.count("#injected"));
      browser.await("the messages", () -> channel.messageCount("audit") == 12);
      browser.open(start + "#/queues/%2F/audit").click("Messages").expect("Offset 11", MARKUP);
      assertFalse(browser.click("Older").expect("Offset 0").text().contains("Offset 11"));

      browser.click("Administration").click("Definitions").click("Download definitions");
      Path file = downloads.resolve("definitions.json");
      browser.await("the download", () -> Files.exists(file));
      browser.click("Shovels").click("Delete").confirm("Delete shovel").expect("No shovels");
      browser.click("Administration").click("Definitions").type("File", file.toString());
      browser.await(
          "the file",
          () -> !browser.evaluate("document.querySelector('textarea').value").isEmpty());
      browser.click("Import definitions").confirm("Import definitions").expect("Imported the");
      browser.click("Shovels").expect("Queue audit").click("Restart").expect("Restarted shovel");

      browser
          .open(start + "#/limits")
          .type("User", "guest")
          .type("Most for the user", "77")
          .click("Save user limit")
          .expect("User guest", "77");
      browser.open(start + "#/login/guest/guest").expect("AMQP is healthy");
      assertEquals(start, browser.url());
      browser.click("Log out").expect("Password");
    }
  }

  /** Also saves light and dark screenshots of each page under {@code target/}. */
  @Test
  @FullMatrix
  void everyPageFitsNarrowWindow() throws Exception {
    try (Connection worker = connect()) {
      Channel channel = worker.createChannel();
      channel.queueDeclare("retries", true, false, false, Map.of());
      channel.queueDeclare(
          "orders",
          true,
          false,
          false,
          Map.of(
              "x-max-length",
              2,
              "x-dead-letter-exchange",
              "",
              "x-dead-letter-routing-key",
              "retries"));
      channel.queueBind("orders", "amq.topic", "order.#");
      for (int i = 0; i < 4; i++) {
        channel.basicPublish(
            "amq.topic", "order.new", null, "{\"id\":7}".getBytes(StandardCharsets.UTF_8));
      }
      channel.basicQos(1);
      channel.basicConsume("orders", false, (tag, message) -> {}, tag -> {});
      logIn(CONSOLE_PORT, "/amqp").expect("AMQP is healthy");
      for (String page :
          List.of(
              "",
              "/queues",
              "/queues/new",
              "/queues/details?vhost=%2F&name=orders",
              "/queues/messages?vhost=%2F&name=retries",
              "/exchanges",
              "/exchanges/new",
              "/exchanges/details?vhost=%2F&name=amq.topic",
              "/exchanges/publish?vhost=%2F&name=amq.topic",
              "/connections",
              "/connections/channels",
              "/admin/vhosts",
              "/admin/users",
              "/admin/topic-permissions",
              "/admin/limits",
              "/admin/definitions",
              "/shovels",
              "/admin/policies")) {
        browser.open("http://127.0.0.1:" + CONSOLE_PORT + "/amqp" + page);
        checkLayout("-amqp" + page.replaceAll("\\?.*", "").replace('/', '-'));
      }
      openConnection().expect("Heartbeat");
      checkLayout("-amqp-connection");
    }
  }

  private static void checkLayout(String name) throws IOException {
    browser.await("the charts", () -> !browser.text().contains("Loading…"));
    assertEquals(0, browser.count("[role=alert]"), browser.text());
    for (int i = 0; i < 2; i++) {
      String theme = browser.evaluate("document.documentElement.dataset.theme");
      browser.saveScreenshot(SCREENSHOTS.resolve(theme + name + ".png"));
      browser.click("Switch theme");
    }
    assertEquals("0", browser.resize(400).horizontalOverflow(), name);
    browser.resize(HeadlessBrowser.DEFAULT_WIDTH);
  }

  private static HeadlessBrowser logIn(int port, String page) {
    return browser
        .open("http://127.0.0.1:" + port + page)
        .type("User name", "guest")
        .type("Password", "guest")
        .click("Log in");
  }

  private static HeadlessBrowser openConnection() {
    browser.click("Connections").expect("billing worker");
    // Another test's shovel may have connections too.
    return browser.open(
        browser.evaluate(
            "[...document.querySelectorAll('tbody tr')]"
                + ".find(row => row.textContent.includes('billing worker')).querySelector('a').href"));
  }

  private static Connection connect() throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(AMQP_PORT);
    factory.setAutomaticRecoveryEnabled(false);
    return factory.newConnection("billing worker");
  }
}
