package io.castellan.server.amqp.definition;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.amqp.wire.Tagged;
import io.castellan.server.amqp.wire.WireId;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Something that a client or an operator has declared. These records are a stored format. */
public sealed interface Definition {
  /** What identifies a definition. Compaction compares its bytes, so it gets no more fields. */
  record Key(String kind, List<String> names) {
    static Key of(String kind, String... names) {
      return new Key(kind, List.of(names));
    }
  }

  Key key();

  /** Returns the vhost with which this definition is deleted, or an empty string. */
  default String vhost() {
    return "";
  }

  /** Returns the user with whom this definition is deleted, or an empty string. */
  default String user() {
    return "";
  }

  /** Describes a queue or an exchange as RabbitMQ's reply texts do. */
  static String describe(String kind, String vhost, String name) {
    return kind + " '" + name + "' in vhost '" + vhost + "'";
  }

  /**
   * A virtual host.
   *
   * @param defaultQueueType empty for the node's default
   */
  @WireId("Vhost")
  record Vhost(
      String name,
      String description,
      List<String> tags,
      String defaultQueueType,
      boolean tracing,
      @Tagged(1) boolean deletionProtected)
      implements Definition {
    public Vhost(
        String name,
        String description,
        List<String> tags,
        String defaultQueueType,
        boolean tracing) {
      this(name, description, tags, defaultQueueType, tracing, false);
    }

    public Vhost withProtection(boolean on) {
      return new Vhost(name, description, tags, defaultQueueType, tracing, on);
    }

    public static Vhost named(String name) {
      return new Vhost(name, "", List.of(), "", false);
    }

    @Override
    public Key key() {
      return Key.of("vhost", name);
    }
  }

  /**
   * A user.
   *
   * @param passwordHash see {@link Passwords}; empty if the user has no password
   */
  @WireId("User")
  record User(String name, String passwordHash, String hashing, List<String> tags)
      implements Definition {
    public static Key key(String name) {
      return Key.of("user", name);
    }

    @Override
    public Key key() {
      return key(name);
    }

    @Override
    public String toString() {
      return "user '" + name + "'";
    }
  }

  /** Three regular expressions for the names that a user may use in a vhost. */
  @WireId("Permission")
  record Permission(String vhost, String user, String configure, String write, String read)
      implements Definition {
    public static Key key(String vhost, String user) {
      return Key.of("permission", vhost, user);
    }

    @Override
    public Key key() {
      return key(vhost, user);
    }
  }

  /** The routing keys that a user may use with a topic exchange. */
  @WireId("TopicPermission")
  record TopicPermission(String vhost, String user, String exchange, String write, String read)
      implements Definition {
    public static Key key(String vhost, String user, String exchange) {
      return Key.of("topic-permission", vhost, user, exchange);
    }

    @Override
    public Key key() {
      return key(vhost, user, exchange);
    }
  }

  @WireId("Exchange")
  record Exchange(
      String vhost,
      String name,
      String type,
      boolean durable,
      boolean autoDelete,
      boolean internal,
      FieldTable arguments)
      implements Definition {
    public static final String DELAYED = "x-delayed-message";
    public static final String HASH = "x-consistent-hash";
    public static final String TRACE = "amq.rabbitmq.trace";
    public static final List<String> TYPES =
        List.of("direct", "fanout", "topic", "headers", HASH, DELAYED);

    public static Key key(String vhost, String name) {
      return Key.of("exchange", vhost, name);
    }

    @Override
    public Key key() {
      return key(vhost, name);
    }

    /** Returns the type whose rule matches the bindings. */
    public String routingType() {
      FieldValue inner = type.equals(DELAYED) ? arguments.get("x-delayed-type") : null;
      return inner == null ? type : String.valueOf(inner.asString());
    }

    @Override
    public String toString() {
      return describe("exchange", vhost, name);
    }
  }

  /**
   * A queue.
   *
   * @param id assigned at creation, and never reused: the version of the definitions that first had
   *     this queue, or a number above all versions if its declaration was not logged
   * @param owner the id of the connection to which the queue is exclusive, or an empty string
   * @param atMostOnce whether it is the transient queue of a subscriber that is promised nothing,
   *     for whose node no publisher waits
   * @param consumed whether it is durable and auto-delete, and has had a consumer
   */
  @WireId("Queue")
  record Queue(
      String vhost,
      String name,
      long id,
      QueueType type,
      boolean durable,
      boolean autoDelete,
      String owner,
      FieldTable arguments,
      ShardId shard,
      @Tagged(1) boolean atMostOnce,
      @Tagged(2) boolean consumed)
      implements Definition {
    /** Longer than a name that a client can send, so that the hidden queues collide with none. */
    private static final String HIDDEN_PREFIX = "-".repeat(256);

    public Queue(
        String vhost,
        String name,
        long id,
        QueueType type,
        boolean durable,
        boolean autoDelete,
        String owner,
        FieldTable arguments,
        ShardId shard) {
      this(vhost, name, id, type, durable, autoDelete, owner, arguments, shard, false, false);
    }

    public static Key key(String vhost, String name) {
      return Key.of("queue", vhost, name);
    }

    /** Returns the name of the hidden queue in which an exchange keeps its delayed messages. */
    public static String delayName(String exchange) {
      return HIDDEN_PREFIX + exchange;
    }

    @Override
    public Key key() {
      return key(vhost, name);
    }

    /** Returns the exchange whose delayed messages this hidden queue holds. */
    public String delayExchange() {
      return name.substring(HIDDEN_PREFIX.length());
    }

    public boolean isExclusive() {
      return !owner.isEmpty();
    }

    public Queue withoutArgument(String argument) {
      return withArguments(arguments.without(argument));
    }

    Queue withArguments(FieldTable changed) {
      return new Queue(
          vhost, name, id, type, durable, autoDelete, owner, changed, shard, atMostOnce, consumed);
    }

    Queue asConsumed() {
      return new Queue(
          vhost, name, id, type, durable, autoDelete, owner, arguments, shard, atMostOnce, true);
    }

    Queue withId(long newId) {
      return new Queue(
          vhost,
          name,
          newId,
          type,
          durable,
          autoDelete,
          owner,
          arguments,
          shard,
          atMostOnce,
          consumed);
    }

    @Override
    public String toString() {
      return describe("queue", vhost, name);
    }
  }

  /** A binding. The one from the default exchange to each queue is not stored. */
  @WireId("Binding")
  record Binding(
      String vhost,
      String source,
      String destination,
      boolean toQueue,
      String routingKey,
      FieldTable arguments)
      implements Definition {
    @Override
    public Key key() {
      String kind = toQueue ? "queue-binding" : "exchange-binding";
      return Key.of(kind, vhost, source, destination, routingKey, encodedArguments());
    }

    private String encodedArguments() {
      if (arguments.isEmpty()) {
        return "\0\0\0\0";
      }
      ByteBuf table = Unpooled.buffer(arguments.encodedSize());
      arguments.sorted().write(table);
      return table.toString(ISO_8859_1);
    }

    /**
     * Of the bindings with one routing key and one value of this argument, each message takes one.
     * It applies to the queues of direct and topic exchanges.
     */
    public static final String SHARE_GROUP = "x-share-group";

    public Key sourceKey() {
      return Exchange.key(vhost, source);
    }

    public Key destinationKey() {
      return toQueue ? Queue.key(vhost, destination) : Exchange.key(vhost, destination);
    }
  }

  @WireId("Policy")
  record Policy(
      String vhost,
      String name,
      boolean operator,
      String pattern,
      String applyTo,
      int priority,
      FieldTable definition)
      implements Definition {
    public static Key key(String vhost, String name, boolean operator) {
      return Key.of(operator ? "operator-policy" : "policy", vhost, name);
    }

    @Override
    public Key key() {
      return key(vhost, name, operator);
    }
  }

  /** A runtime parameter. A global one has an empty vhost and component. */
  @WireId("Parameter")
  record Parameter(String vhost, String component, String name, String json) implements Definition {
    /** The global parameter whose absence shows that a cluster is new. */
    public static final String CLUSTER_ID = "internal_cluster_id";

    /** The vhost of the server's own notes. An older release would list them if they had none. */
    public static final String INTERNAL = "\0internal";

    public static Key key(String vhost, String component, String name) {
      return Key.of("parameter", vhost, component, name);
    }

    @Override
    public Key key() {
      return key(vhost, component, name);
    }
  }

  /** A limit of a vhost or of a user, such as {@code max-connections}. The other name is empty. */
  @WireId("Limit")
  record Limit(String vhost, String user, String name, long value) implements Definition {
    public static Key key(String vhost, String user, String name) {
      return Key.of("limit", vhost, user, name);
    }

    @Override
    public Key key() {
      return key(vhost, user, name);
    }
  }

  /**
   * Ties a stream, or a queue that is fed from a topic, to that topic. It outlives the queue until
   * a topic that the queue created is gone.
   *
   * @param topicId the topic that was created, or to which the offsets belong
   * @param declarer on whose behalf the server uses the topic; empty for an operator
   * @param address the declarer's IP address, in hex
   * @param offsets how far a feed has read each partition
   * @param restricted whether the declarer might not write to a topic of Kafka's with this name, so
   *     that each publisher must be permitted to
   */
  @WireId("TopicLink")
  record TopicLink(
      long queueId,
      String topic,
      String topicId,
      boolean created,
      String declarer,
      String address,
      List<Long> offsets,
      @Tagged(1) boolean restricted)
      implements Definition {
    public static Key key(long queueId) {
      return Key.of("topic-link", Long.toString(queueId));
    }

    @Override
    public Key key() {
      return key(queueId);
    }

    public TopicLink withOffsets(String newTopicId, List<Long> newOffsets) {
      return new TopicLink(
          queueId, topic, newTopicId, created, declarer, address, newOffsets, restricted);
    }

    public TopicLink asCreatorOf(String newTopicId) {
      return new TopicLink(
          queueId, topic, newTopicId, true, declarer, address, offsets, restricted);
    }
  }

  /**
   * What a front end keeps beyond a connection or a node, such as a session or a retained message.
   * It needs {@link FormatLevel#CLIENT_STATE}.
   *
   * @param table the kind of value, whose format is the front end's
   * @param token a random number that fences {@linkplain Change.Fenced changes}, or 0
   * @param value must have passed {@code Fragments.escape} if a client chooses any of its bytes
   */
  @WireId("ClientState")
  record ClientState(String vhost, String table, String name, long token, byte[] value)
      implements Definition {
    /** The table of MQTT's retained messages, which has a larger limit and is part of backups. */
    public static final String RETAINED = "mqtt-retained";

    static final String KIND = "client-state";

    /** Its objects and map entries on the writer's node, which has two sets of definitions. */
    private static final int ENTRY_BYTES = 1100;

    /** A value that fences counts at least this much, so that a will fits even in a full table. */
    private static final int FENCE_BYTES = 256;

    public static Key key(String vhost, String table, String name) {
      return Key.of(KIND, vhost, table, name);
    }

    public static boolean isKey(Key key) {
      return key.kind().equals(KIND);
    }

    /** Returns about the heap that it takes. A map's key may keep an earlier copy of the names. */
    public long heapBytes() {
      return ENTRY_BYTES
          + 4L * (vhost.length() + name.length())
          + Math.max(value.length, token == 0 ? 0 : FENCE_BYTES);
    }

    @Override
    public Key key() {
      return key(vhost, table, name);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof ClientState that
          && token == that.token
          && Arrays.equals(value, that.value)
          && key().equals(that.key());
    }

    @Override
    public int hashCode() {
      return key().hashCode();
    }
  }

  /**
   * A node of the cluster, which may be down.
   *
   * @param incarnation changes whenever the node starts, and is negated once the cluster has
   *     recorded that it is down
   * @param level its {@link FormatLevel}
   * @param maxMessageBytes the largest body that its memory can carry, or 0 if that is unknown
   */
  @WireId("Member")
  record Member(
      int brokerId,
      String name,
      long incarnation,
      @Tagged(1) int level,
      @Tagged(3) long maxMessageBytes)
      implements Definition {
    static final String KIND = "member";

    /** Describes a node of this release. */
    public Member(int brokerId, String name, long incarnation) {
      this(brokerId, name, incarnation, FormatLevel.CURRENT, 0);
    }

    /** Returns the record of this run once the cluster has given it up. */
    public Member ended() {
      return new Member(brokerId, name, -incarnation, level, maxMessageBytes);
    }

    public boolean hasEnded() {
      return incarnation < 0;
    }

    public static Key key(int brokerId) {
      return Key.of(KIND, Integer.toString(brokerId));
    }

    @Override
    public Key key() {
      return key(brokerId);
    }
  }
}
