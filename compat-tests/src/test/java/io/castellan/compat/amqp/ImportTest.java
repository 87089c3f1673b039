package io.castellan.compat.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.ShutdownSignalException;
import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.BlackholeProxy;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.server.amqp.importer.ImportOptions;
import io.castellan.server.cli.CommandRunner;
import io.castellan.server.cli.Terminal;
import io.castellan.testing.Await;
import io.castellan.testing.ThirdParty;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.eclipse.paho.mqttv5.client.MqttClient;
import org.eclipse.paho.mqttv5.client.MqttConnectionOptions;
import org.eclipse.paho.mqttv5.client.persist.MemoryPersistence;
import org.eclipse.paho.mqttv5.common.MqttMessage;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@code castellan import-rabbitmq} from a vhost of the shared RabbitMQ to the shared
 * Castellan.
 */
@Tag("slow")
class ImportTest {
  private final AmqpNode rabbit = Product.RABBITMQ.shared();
  private final AmqpNode castellan = Product.CASTELLAN.shared();
  private final List<Connection> connections = new ArrayList<>();
  private Vhost source;
  private Channel old;

  @BeforeEach
  void createVhost() throws Exception {
    source = Vhost.create(rabbit);
    old = source.channel();
    old.confirmSelect();
  }

  @AfterEach
  void deleteVhost() throws IOException {
    connections.forEach(Connection::abort);
    castellan.http("DELETE", "vhosts/" + source.name(), "");
    castellan.http("DELETE", "users/" + source.name() + "-user0", "");
    source.close();
  }

  @Test
  void keepsDefinitionsPropertiesAndRouting() throws Exception {
    String user = source.addUser("", ".*", ".*", ".*");
    old.exchangeDeclare("events", "topic", true);
    for (String queue : List.of("a", "b")) {
      declare(queue, Map.of());
      old.queueBind(queue, "events", queue + ".#");
    }
    BasicProperties properties =
        Messages.properties()
            .userId(user)
            .expiration("600000")
            .deliveryMode(2)
            .timestamp(Date.from(Instant.ofEpochSecond(5)))
            .headers(Map.of("CC", List.of("b.1"), "small", (byte) 1))
            .build();
    byte[] body = new byte[300_000];
    new Random(1).nextBytes(body);
    Channel publisher = source.connect(source.factory(user)).createChannel();
    publisher.confirmSelect();
    publisher.basicPublish("events", "a.1", properties, body);
    publisher.waitForConfirmsOrDie(AmqpNode.TIMEOUT_MS);
    GetResponse original = Messages.take(old, "a");
    old.basicReject(original.getEnvelope().getDeliveryTag(), true);
    Messages.awaitReady(old, "a", 1);

    assertSays(0, "Would import 2 messages", run("--dry-run"));
    assertEquals(404, castellan.http("GET", "vhosts/" + source.name(), "").status());
    assertSays(0, "Imported 2 messages", run());

    Channel channel = target(user, Vhost.PASSWORD);
    for (String queue : List.of("a", "b")) {
      GetResponse moved = channel.basicGet(queue, true);
      assertEquals("events", moved.getEnvelope().getExchange());
      assertEquals("a.1", moved.getEnvelope().getRoutingKey());
      assertEquals(original.getProps(), moved.getProps());
      assertArrayEquals(body, moved.getBody());
      assertEquals(0, moved.getMessageCount(), "CC must not route it again");
      assertEquals(0, Messages.ready(old, queue));
    }
    Messages.publish(channel, "events", "b.2", Messages.properties().build(), "new");
    assertEquals(List.of("new"), Messages.drain(channel, "b"));
    assertEquals(404, castellan.http("GET", "users/castellan-import", "").status());
  }

  @Test
  void anMqttSessionResumesButItsWillStaysBehind() throws Exception {
    ThirdParty.require(
        ExternalCommand.of("which", "mosquitto_sub").succeeds(), "Install mosquitto-clients");
    MqttConnectionOptions lasting = mqttLogin();
    lasting.setCleanStart(false);
    lasting.setSessionExpiryInterval(3600L);
    MqttProperties delay = new MqttProperties();
    delay.setWillDelayInterval(600L);
    lasting.setWill("gone", new MqttMessage(new byte[1], 1, false, null));
    lasting.setWillMessageProperties(delay);
    MqttClient device = oldClient("device");
    device.connect(lasting);
    device.subscribe("orders/+", 1);
    device.disconnectForcibly(1, 1, false);
    device.close();
    String will = "queues/" + source.name() + "/mqtt-will-device";
    Await.until("the will", () -> rabbit.http("GET", will, "").status() == 200);
    Messages.awaitReady(old, "mqtt-will-device", 1);
    old.queueDeclare("mqtt-will-events", true, false, false, null);
    Messages.publish(old, "", "mqtt-will-events", Messages.properties().build(), "own");
    Messages.awaitReady(old, "mqtt-will-events", 1);
    MqttClient online = oldClient("online");
    online.connect(mqttLogin());
    online.subscribe("other", 0);
    online.publish("orders/1", new byte[1], 1, false);

    CliToolResult result = run();
    online.disconnect();
    online.close();

    assertSays(3, "Imported 2 messages", result);
    assertSays(3, "retained messages are not imported", result);
    assertSays(3, "delayed will", result);
    assertSays(3, "it is exclusive to a client's connection", result);
    Channel channel = target("guest", "guest");
    assertEquals(0, Messages.ready(channel, "mqtt-will-device"));
    Messages.publish(
        channel, "amq.topic", "orders.2", Messages.properties().deliveryMode(2).build(), "");
    // Its own subscription matches nothing, so only the imported one can deliver.
    assertEquals(
        List.of("1 orders/1", "1 orders/2"),
        ExternalCommand.of(
                "mosquitto_sub -h 127.0.0.1 -V 5 -c -i device -t none -C 2 -W 30 -P guest"
                    .split(" "))
            .with(
                "-u",
                lasting.getUserName(),
                "-p",
                "" + castellan.port(ProtocolPlugin.MQTT),
                "-F",
                "%q %t")
            .output()
            .lines()
            .toList());
  }

  private MqttConnectionOptions mqttLogin() {
    MqttConnectionOptions options = new MqttConnectionOptions();
    options.setUserName(source.name() + ":guest");
    options.setPassword("guest".getBytes(UTF_8));
    return options;
  }

  private MqttClient oldClient(String id) throws Exception {
    return new MqttClient(
        "tcp://127.0.0.1:" + rabbit.port(ProtocolPlugin.MQTT), id, new MemoryPersistence());
  }

  @Test
  void keepsTheOrderOfEachKindOfQueue() throws Exception {
    declare("classic", Map.of());
    declare("quorum", Map.of("x-queue-type", "quorum"));
    declare("priority", Map.of("x-max-priority", 5));
    old.queueDeclare("auto-delete", true, false, true, Map.of());
    fill("classic", 0, 700);
    fill("quorum", 0, 700);
    fill("auto-delete", 0, 2);
    for (int priority : List.of(1, 5, 3)) {
      Messages.publish(
          old, "", "priority", Messages.properties().priority(priority).build(), "p" + priority);
    }

    assertSays(0, "Imported 700 messages", run("--queue", "q.*"));
    assertSays(0, "Imported 705 messages", run("--skip-definitions"));

    Channel channel = target();
    assertEquals(numbers(0, 700), takeAll(channel, "classic"));
    assertEquals(numbers(0, 700), takeAll(channel, "quorum"));
    assertEquals(List.of("p5", "p3", "p1"), Messages.drain(channel, "priority"));
    assertEquals(numbers(0, 2), Messages.drain(channel, "auto-delete"));
    assertEquals(0, Messages.ready(old, "auto-delete"));
    assertSays(0, "Imported 0 messages", run());
  }

  @Test
  void copiesOnlyWhatIsNewInAStream() throws Exception {
    declare("log", Map.of("x-queue-type", "stream"));
    fill("log", 0, 600);
    assertSays(0, "600 messages copied", run());
    Channel channel = target();
    Messages.publish(channel, "log", "local");
    fill("log", 600, 605);

    assertSays(0, "5 messages copied", run());
    assertSays(0, "Imported 0 messages", run());

    List<String> expected = new ArrayList<>(numbers(0, 605));
    expected.add(600, "local");
    List<Delivery> copies = consume(channel, "log", Map.of("x-stream-offset", "first"), 606);
    assertEquals(expected, copies.stream().map(copy -> Messages.text(copy.getBody())).toList());
    assertEquals(604L, Messages.header(copies.get(605).getProperties(), "x-rabbitmq-offset"));
  }

  @Test
  void fillsTheGapsOfAnInterruptedStreamCopy() throws Exception {
    declare("log", Map.of("x-queue-type", "stream"));
    fill("log", 0, 4);
    assertSays(0, "queues 1", run("--skip-messages"));
    Channel channel = target();
    for (long offset : List.of(0L, 2L)) {
      Messages.publish(
          channel, "", "log", Messages.headers(Map.of("x-rabbitmq-offset", offset)), "" + offset);
    }

    assertSays(0, "2 messages copied", run());

    List<Delivery> copies = consume(channel, "log", Map.of("x-stream-offset", "first"), 4);
    assertEquals(
        List.of("0", "2", "1", "3"),
        copies.stream().map(copy -> Messages.text(copy.getBody())).toList());
  }

  @Test
  void leavesRejectedMessagesAtTheSource() throws Exception {
    declare("q", Map.of());
    fill("q", 0, 20);
    assertSays(0, "queues 1", run("--skip-messages"));
    String policy = "policies/" + source.name() + "/full";
    castellan.put(
        policy, "{'pattern':'q','definition':{'max-length':7,'overflow':'reject-publish'}}");

    assertSays(3, "Castellan rejected messages", run());
    Messages.awaitReady(old, "q", 13);
    castellan.delete(policy);
    assertSays(0, "13 messages moved", run());

    assertEquals(numbers(0, 20), Messages.drain(target(), "q"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void refusalsDoNotUseUpADeliveryLimit(boolean byPolicy) throws Exception {
    if (byPolicy) {
      rabbit.put(
          "policies/" + source.name() + "/limit",
          "{'pattern':'q','definition':{'delivery-limit':1}}");
    }
    declare("q", Map.of("x-queue-type", "quorum", "x-delivery-limit", byPolicy ? 9 : 1));
    fill("q", 0, 10);
    assertSays(0, "queues 1", run("--skip-messages"));
    String policy = "policies/" + source.name() + "/full";
    castellan.put(
        policy,
        "{'pattern':'q','priority':1,'definition':{'max-length':1,'overflow':'reject-publish'}}");
    Channel channel = target();
    for (String text : List.of("Castellan rejected", "published to it again")) {
      assertSays(3, text, run());
      Messages.awaitReady(old, "q", 10 - Messages.ready(channel, "q"));
    }
    castellan.delete(policy);
    Await.until("nothing is left", Duration.ofSeconds(30), () -> run().exitCode() == 0);
    assertEquals(numbers(0, 10), takeAll(channel, "q").stream().sorted().toList());
  }

  @Test
  void stopsBeforeAMessageThatIsTooLarge(@TempDir Path directory) throws Exception {
    declare("q", Map.of("x-queue-type", "quorum"));
    fill("q", 0, 3);
    fill("q", 1000, 1001);
    try (AmqpNode small =
        AmqpNode.start(Product.CASTELLAN, directory, List.of(), List.of("max_message_size = 3"))) {
      CliToolResult result =
          run(
              "--to=http://127.0.0.1:" + small.httpPort(),
              "--to-amqp=amqp://127.0.0.1:" + small.amqpPort());
      assertSays(3, "has 4 bytes, but Castellan takes at most 3", result);
      assertSays(3, "3 messages moved", result);
    }
    Messages.awaitReady(old, "q", 1);
  }

  @ParameterizedTest
  @CsvSource({"from, classic", "to, classic", "to, quorum"})
  void losesNothingWithAConnection(String side, String type) throws Exception {
    declare("q", Map.of("x-queue-type", type));
    fill("q", 0, 900);
    AtomicLong sent = new AtomicLong();
    AtomicReference<Runnable> cut = new AtomicReference<>();
    int port = (side.equals("from") ? rabbit : castellan).amqpPort();
    try (BlackholeProxy proxy =
        new BlackholeProxy(
            port,
            () ->
                (bytes, count) -> {
                  long before = sent.getAndAdd(count);
                  if (before < 5000 && before + count >= 5000) {
                    requireNonNull(cut.get()).run();
                  }
                })) {
      cut.set(proxy::restore);

      CliToolResult result = run("--" + side + "-amqp", "amqp://127.0.0.1:" + proxy.port());
      assertSays(3, "may be imported twice", result);
      assertSays(3, "Trying again", result);
    }
    // RabbitMQ may have requeued too late for the second attempt, and counts with a delay.
    Await.until("nothing is left", Duration.ofSeconds(30), () -> run().exitCode() == 0);

    assertEquals(new HashSet<>(numbers(0, 900)), new HashSet<>(takeAll(target(), "q")));
    assertEquals(0, Messages.ready(old, "q"));
  }

  @Test
  void takesNothingWhileCastellanHasAnAlarm() throws Exception {
    declare("q", Map.of());
    fill("q", 0, 3);
    assertSays(0, "queues 1", run("--skip-messages"));
    castellan.put("node/alarms/disk", "{}");
    try {
      assertSays(1, "has a memory or disk alarm", run("--skip-definitions", "--timeout", "2"));
    } finally {
      castellan.delete("node/alarms/disk");
    }

    assertFalse(Messages.take(old, "q").getEnvelope().isRedeliver());
  }

  @Test
  void saysWhatItLeaves() throws Exception {
    old.queueDeclare("private", false, true, false, Map.of());
    declare("busy", Map.of());
    fill("busy", 0, 3);
    old.basicQos(1);
    Inbox.consume(old, "busy").next();
    old.exchangeDeclare("random", "x-local-random", true);
    old.exchangeDeclare("plain", "fanout", true);

    CliToolResult result = run();

    assertSays(3, "queue 'private' in vhost 'V': it is exclusive", result);
    assertSays(3, "queue 'busy' in vhost 'V': what its 1 consumer holds", result);
    assertSays(3, "exchange 'random' in vhost 'V': ", result);
    assertSays(3, "exchanges 1", result);
    assertEquals(numbers(1, 3), Messages.drain(target(), "busy"));
  }

  @Test
  void listsWhatArrivesBehindIt() throws Exception {
    declare("a-log", Map.of("x-queue-type", "stream"));
    declare("jobs", Map.of());
    declare("retry", Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "jobs"));
    fill("a-log", 0, 1);
    fill("retry", 0, 2);
    long held = Messages.take(old, "retry").getEnvelope().getDeliveryTag();

    CliToolResult result =
        runWith(
            "queue 'retry'",
            () -> {
              old.basicReject(held, false);
              Messages.awaitReady(old, "jobs", 1);
              declare("new", Map.of());
              fill("a-log", 1, 2);
              consume(source.channel(), "a-log", Map.of("x-stream-offset", "first"), 2);
            });

    assertSays(3, "queue 'jobs' in vhost 'V': 1 message is still ready", result);
    assertSays(3, "queue 'new' in vhost 'V': it was declared during", result);
    assertSays(3, "stream 'a-log' in vhost 'V': it has grown", result);
    assertSays(0, "Imported 2 messages", run());
  }

  @Test
  void listsMessagesThatAreNotReady() throws Exception {
    declare("classic", Map.of());
    declare("held", Map.of("x-queue-type", "quorum"));
    declare(
        "dead",
        Map.of(
            "x-queue-type",
            "quorum",
            "x-overflow",
            "reject-publish",
            "x-dead-letter-strategy",
            "at-least-once",
            "x-dead-letter-exchange",
            "missing"));
    long last = 0;
    for (String queue : List.of("classic", "held", "dead")) {
      fill(queue, 0, 1);
      last = Messages.take(old, queue).getEnvelope().getDeliveryTag();
    }
    old.basicReject(last, false);
    Await.until(
        "the rejection is applied", Duration.ofSeconds(30), () -> old.consumerCount("dead") == 0);
    String totals =
        "queues/" + source.name() + "?disable_stats=true&enable_queue_totals=true&columns=messages";

    CliToolResult result =
        runWith(
            "Waiting 1 s",
            () ->
                Await.until(
                    "the quorum queues tick",
                    Duration.ofSeconds(60),
                    () -> !rabbit.http("GET", totals, "").body().contains(":0")),
            "--settle=1");

    assertSays(3, "queue 'held' in vhost 'V': ", result);
    for (String queue : List.of("classic", "dead")) {
      assertSays(3, "queue '" + queue + "' in vhost 'V': 1 message is unacknowledged", result);
    }
  }

  @Test
  void doesNotTakeAHiddenVhostForEmpty() throws Exception {
    declare("q", Map.of());
    fill("q", 0, 1);
    String user = source.addUser("monitoring", "", "", "");
    rabbit.delete("permissions/" + source.name() + "/" + user);
    String from =
        "--from=http://" + user + ":" + Vhost.PASSWORD + "@127.0.0.1:" + rabbit.httpPort();
    List<String> all = arguments(from, "--skip-definitions");
    all.removeIf(argument -> argument.startsWith("--vhost"));

    assertSays(3, "vhosts that RabbitMQ hides", run(all, new ByteArrayOutputStream()));
    assertSays(1, "refused the user", run(from, "--skip-definitions"));
    rabbit.delete("permissions/" + source.name() + "/guest");
    assertSays(3, "queue 'q' in vhost 'V': ", run("--skip-definitions"));
  }

  @Test
  void movesOverTlsThroughTheScript() throws Exception {
    declare("q", Map.of());
    fill("q", 0, 2);
    List<String> arguments =
        arguments(
            "--from-amqp",
            "amqps://localhost:" + rabbit.tlsPort(),
            "--to-amqp",
            "amqps://localhost:" + castellan.tlsPort());
    arguments.addAll(
        0,
        List.of(BinScriptsFixture.sharedBin().resolve("castellan").toString(), "import-rabbitmq"));
    arguments.addAll(List.of("--cacert", SharedNodes.certificates().authorityFile().toString()));

    assertSays(
        1,
        "Cannot connect to Castellan",
        run("--to-amqp", "amqps://localhost:" + castellan.tlsPort()));
    assertSays(0, "2 messages moved", AmqpNode.run(arguments, Map.of()));
  }

  @Test
  void changesNothingAfterAWrongAddressOrPassword() throws Exception {
    assertSays(1, "is not Castellan", run("--to-amqp", "amqp://127.0.0.1:" + rabbit.amqpPort()));
    CliToolResult result = run("--from", "http://guest:mistyped@127.0.0.1:" + rabbit.httpPort());

    assertSays(1, "refused the user guest", result);
    assertFalse(result.out().contains("mistyped"), result.out());
    assertEquals(404, castellan.http("GET", "vhosts/" + source.name(), "").status());
  }

  @Test
  void onlyAnImpersonatorMayBypassRouting() throws Exception {
    try (Vhost vhost = Vhost.create(castellan)) {
      vhost.channel().queueDeclare("q", true, false, false, Map.of());
      ConnectionFactory factory = vhost.factory();
      factory.getClientProperties().put("x-restore-queue", "q");
      Channel channel = vhost.connect(factory).createChannel();

      ShutdownSignalException refusal =
          assertThrows(
              ShutdownSignalException.class, () -> Messages.publish(channel, "q", "forged"));
      assertTrue(String.valueOf(refusal.getMessage()).contains("needs the tag impersonator"));
    }
  }

  @Test
  void copiesShovelsOnlyOnRequest() throws Exception {
    String path = "parameters/shovel/" + source.name() + "/s";
    rabbit.put(
        path,
        "{'value':{'src-uri':'amqp:///V','src-queue':'a','dest-uri':'amqp:///V','dest-queue':'b'}}"
            .replace("V", source.name()));

    assertSays(3, "Add --with-shovels", run("--skip-messages"));
    assertEquals(404, castellan.http("GET", path, "").status());
    assertSays(0, "parameters 1", run("--skip-messages", "--with-shovels"));
    assertEquals(200, castellan.http("GET", path, "").status());
  }

  private void declare(String queue, Map<String, Object> arguments) throws IOException {
    old.queueDeclare(queue, true, false, false, arguments);
  }

  private void fill(String queue, int from, int to) throws Exception {
    for (String body : numbers(from, to)) {
      old.basicPublish(
          "", queue, Messages.properties().deliveryMode(2).build(), Messages.bytes(body));
    }
    old.waitForConfirmsOrDie(AmqpNode.TIMEOUT_MS);
  }

  private static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }

  private static List<String> takeAll(Channel channel, String queue) throws Exception {
    return consume(channel, queue, Map.of(), Messages.ready(channel, queue)).stream()
        .map(delivery -> Messages.text(delivery.getBody()))
        .toList();
  }

  private static List<Delivery> consume(
      Channel channel, String queue, Map<String, Object> arguments, int count) throws Exception {
    BlockingQueue<Delivery> inbox = new LinkedBlockingQueue<>();
    channel.basicQos(2000);
    channel.basicConsume(
        queue, false, arguments, (tag, delivery) -> inbox.add(delivery), tag -> {});
    Await.until(count + " messages", Duration.ofSeconds(30), () -> inbox.size() >= count);
    return List.copyOf(inbox);
  }

  private Channel target() throws Exception {
    return target("guest", "guest");
  }

  private Channel target(String user, String password) throws Exception {
    ConnectionFactory factory = castellan.factory();
    factory.setVirtualHost(source.name());
    factory.setUsername(user);
    factory.setPassword(password);
    Connection connection = factory.newConnection();
    connections.add(connection);
    return connection.createChannel();
  }

  private void assertSays(int exitCode, String text, CliToolResult result) {
    String output = source.anonymize(result.out() + result.err());
    assertEquals(exitCode, result.exitCode(), output);
    assertTrue(output.contains(text), output);
  }

  private List<String> arguments(String... more) {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "--vhost=" + source.name(),
                "--settle=0",
                "--from=http://127.0.0.1:" + rabbit.httpPort(),
                "--from-amqp=amqp://127.0.0.1:" + rabbit.amqpPort(),
                "--to=http://127.0.0.1:" + castellan.httpPort(),
                "--to-amqp=amqp://127.0.0.1:" + castellan.amqpPort()));
    arguments.addAll(List.of(more));
    return arguments;
  }

  /** Holds the import when it first prints the text, and runs the action. */
  private CliToolResult runWith(String text, Executable action, String... more) {
    return run(
        arguments(more),
        new ByteArrayOutputStream() {
          private boolean done;

          @Override
          public void flush() {
            if (!done && toString(UTF_8).contains(text)) {
              done = true;
              assertDoesNotThrow(action);
            }
          }
        });
  }

  private CliToolResult run(String... more) {
    return run(arguments(more), new ByteArrayOutputStream());
  }

  private static CliToolResult run(List<String> arguments, ByteArrayOutputStream bytes) {
    PrintStream out = new PrintStream(bytes, true, UTF_8);
    int exitCode =
        CommandRunner.run(new ImportOptions(), arguments, Terminal.of(out, out), Map.of());
    return new CliToolResult(exitCode, bytes.toString(UTF_8), "", "");
  }
}
