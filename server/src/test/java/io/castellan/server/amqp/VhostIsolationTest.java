package io.castellan.server.amqp;

import static io.castellan.server.amqp.StreamClients.FIRST;
import static io.castellan.server.amqp.StreamClients.STREAM;
import static io.castellan.server.amqp.StreamClients.consume;
import static io.castellan.server.amqp.StreamClients.numbers;
import static io.castellan.server.amqp.StreamClients.publish;
import static io.castellan.server.amqp.StreamClients.take;
import static io.castellan.server.amqp.StreamClients.with;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition.TopicLink;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * The bridge between two vhosts, each with a user of its own, on a broker without an authorizer.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
@Tag("slow")
class VhostIsolationTest {
  private static final String ALL = "{'configure':'.*','write':'.*','read':'.*'}";

  private AmqpTestCluster cluster;
  private AmqpBroker broker;
  private ManagementClient api;
  private Channel owner;
  private Channel tenant;

  @BeforeAll
  void start(@TempDir Path root) throws Exception {
    cluster = new AmqpTestCluster(root, 1, Map.of());
    broker = cluster.server(0).broker();
    api = ManagementClient.guest(cluster.server(0));
    api.create("users/owner", "{'password':'p','tags':''}");
    api.create("users/tenant", "{'password':'p','tags':''}");
  }

  @BeforeEach
  void connect() throws Exception {
    api.call("PUT", "vhosts/%2F", "");
    api.create("vhosts/shop", "");
    api.create("permissions/%2F/owner", ALL);
    api.create("permissions/shop/tenant", ALL);
    owner = open("/", "owner");
    tenant = open("shop", "tenant");
  }

  @AfterEach
  void deleteVhosts() throws Exception {
    owner.getConnection().abort();
    tenant.getConnection().abort();
    api.expect(204, "DELETE", "vhosts/shop", "");
    api.expect(204, "DELETE", "vhosts/%2F", "");
    Await.strictly(
        "the topics to go", () -> broker.definitions().all(TopicLink.class).findAny().isEmpty());
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  void aStreamDoesNotJoinATopicThatAnotherVhostCreatedNorDoesItsImport() throws Exception {
    declare(tenant, "mine", over("orders"));
    declare(tenant, "fed", Map.of("x-kafka-topic", "orders"));
    declare(owner, "orders", STREAM);
    assertEquals("amq.-2f.orders", link("/", "orders").topic());

    String exported = api.get("definitions").toString().replace("'", "");
    deleteVhosts();
    connect();
    api.expect(204, "POST", "definitions", exported);
    send(owner, "orders", "private");
    send(tenant, "mine", "own");
    assertEquals("own", first(tenant, "mine"));
    assertEquals(List.of("own"), take(consume(tenant, "fed", Map.of()), 1));
    delete(tenant, "shop", "mine");
    assertEquals("private", first(owner, "orders"));
  }

  @Test
  void readersDoNotFollowANameIntoAnotherVhost() throws Exception {
    declare(tenant, "mine", over("reused"));
    declare(tenant, "view", over("reused"));
    declare(tenant, "fed", Map.of("x-kafka-topic", "reused"));
    BlockingQueue<Delivery> viewed = consume(tenant, "view", FIRST);
    BlockingQueue<Delivery> fed = consume(tenant, "fed", Map.of());
    delete(tenant, "shop", "mine");

    declare(owner, "reused", STREAM);
    send(owner, "reused", "private");
    assertEquals(0, tenant.messageCount("view"));
    assertEquals(List.of(), api.get("definitions").findValues("x-kafka-topic"));
    assertNull(viewed.poll(700, TimeUnit.MILLISECONDS));
    delete(owner, "/", "reused");

    declare(tenant, "mine", over("reused"));
    send(tenant, "mine", "own");
    assertEquals(List.of("own"), take(viewed, 1));
    assertEquals(List.of("own"), take(fed, 1));
  }

  @Test
  void aRefusalTellsAnOutsiderNothingOfTheVhost() throws Exception {
    declare(owner, "a b", STREAM);
    declare(owner, "secret", over("named"));
    createTopic("adopted");
    declare(owner, "adopted", STREAM);
    for (String topic : List.of("amq.-2f.a-20b", "amq.-2f.absent", "named", "adopted")) {
      for (var arguments : List.of(over(topic), Map.<String, Object>of("x-kafka-topic", topic))) {
        assertEquals(
            "ACCESS_REFUSED - read access to topic '" + topic + "' refused for user 'tenant'",
            refusal(() -> declare(tenant, "copy", arguments)));
      }
    }
    api.create("permissions/%2F/tenant", "{'configure':'','write':'','read':'^a b$'}");
    declare(tenant, "copy", over("amq.-2f.a-20b"));
    send(owner, "a b", "shared");
    assertEquals("shared", first(tenant, "copy"));
  }

  @Test
  void anotherVhostWritesToKafkasTopicOnlyWithAPermission() throws Exception {
    createTopic("payments");
    declare(owner, "out", over("payments"));
    declare(tenant, "view", over("payments"));
    assertEquals(
        "ACCESS_REFUSED - write access to topic 'payments' refused for user 'tenant', who needs write permission for that name in vhost '/'",
        refusal(() -> send(tenant, "view", "refused")));
    send(owner, "out", "0");
    api.create(
        "queues/shop/granted",
        "{'durable':true,'arguments':{'x-queue-type':'stream','x-kafka-topic':'payments'}}");
    send(tenant, "granted", "1");
    api.create(
        "permissions/%2F/tenant", "{'configure':'','write':'^(payments|_schemas)$','read':''}");
    send(tenant, "view", "2");
    assertEquals(numbers(0, 3), take(consume(tenant, "view", FIRST), 3));

    createTopic("_schemas");
    declare(tenant, "registry", over("_schemas"));
    assertEquals(
        "ACCESS_REFUSED - write access to topic '_schemas' refused for user 'tenant'",
        refusal(() -> send(tenant, "registry", "refused")));
  }

  @Test
  void aStreamThatIsStoredOnAnotherVhostsTopicKeepsItsMessages() throws Exception {
    declare(tenant, "mine", over("stored"));
    declare(owner, "stored", STREAM);
    var joined =
        new TopicLink(
            link("/", "stored").queueId(),
            "stored",
            link("shop", "mine").topicId(),
            false,
            "owner",
            "7f000001",
            List.of(),
            false);
    broker.catalog().submit(new Change.Put(joined)).get();
    api.create("permissions/shop/owner", ALL);
    send(owner, "stored", "private");
    assertEquals(
        "ACCESS_REFUSED - read access to topic 'stored' refused for user 'tenant'",
        refusal(() -> first(tenant, "mine")));
    delete(tenant, "shop", "mine");
    assertEquals("private", first(owner, "stored"));
  }

  @Test
  void theTopicOfAStreamWithoutADefinitionStaysClosed() throws Exception {
    createTopic("orphan");
    declare(tenant, "view", over("orphan"));
    String id = broker.cluster().topicId("orphan");
    var unknown = new TopicLink(Long.MAX_VALUE, "orphan", id, true, "", "", List.of(), false);
    broker.catalog().submit(new Change.Put(unknown)).get();
    assertEquals(
        "ACCESS_REFUSED - read access to topic 'orphan' refused for user 'tenant'",
        refusal(() -> consume(tenant, "view", FIRST)));
    broker.catalog().submit(new Change.Delete(unknown.key())).get();
  }

  private Channel open(String vhost, String user) throws Exception {
    ConnectionFactory factory = cluster.factory(0);
    factory.setVirtualHost(vhost);
    factory.setUsername(user);
    factory.setPassword("p");
    return factory.newConnection().createChannel();
  }

  private void createTopic(String topic) throws Exception {
    broker.cluster().createTopic(topic, 1, 1, Map.of()).get();
    Await.strictly("the topic", () -> !broker.cluster().partitions(topic).isEmpty());
  }

  private TopicLink link(String vhost, String queue) {
    long id = requireNonNull(broker.definitions().queue(vhost, queue)).id();
    return requireNonNull(broker.definitions().topicLink(id));
  }

  private void delete(Channel channel, String vhost, String queue) throws Exception {
    long id = link(vhost, queue).queueId();
    channel.queueDelete(queue);
    Await.strictly("the link to go", () -> broker.definitions().topicLink(id) == null);
  }

  /** Returns why an action closed the tenant's channel, and opens another. */
  private String refusal(Executable action) throws IOException {
    assertThrows(Exception.class, action);
    String text = ((AMQP.Channel.Close) tenant.getCloseReason().getReason()).getReplyText();
    tenant = tenant.getConnection().createChannel();
    return text;
  }

  private static Map<String, Object> over(String topic) {
    return with(STREAM, "x-kafka-topic", topic);
  }

  private static void declare(Channel channel, String queue, Map<String, Object> arguments)
      throws IOException {
    channel.queueDeclare(queue, true, false, false, arguments);
  }

  private static void send(Channel channel, String queue, String body) throws Exception {
    channel.confirmSelect();
    publish(channel, queue, List.of(body));
    boolean stored = channel.waitForConfirms();
    channel.basicQos(1); // Fails if a refusal follows the nack.
    assertTrue(stored);
  }

  private static String first(Channel channel, String stream) throws Exception {
    return take(consume(channel, stream, FIRST), 1).get(0);
  }
}
