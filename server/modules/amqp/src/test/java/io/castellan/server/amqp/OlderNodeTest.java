package io.castellan.server.amqp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.amqp.broker.BrokerWorker;
import io.castellan.server.amqp.catalog.MemberTracker.Beat;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.relay.Confirm;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.testing.Await;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs nodes that take each other for release 0.3: their links state {@link FormatLevel#BASE}, and
 * their beats have no tagged fields. A run at the current level shows what they must not send.
 */
@Tag("slow")
class OlderNodeTest {
  private static final Set<String> UNKNOWN_TO_BASE =
      Set.of("shard-body", "ABANDON", "deleted-queue");
  private static final List<String> QUEUES = List.of("classic", "quorum");
  private static final byte[] LARGE = new byte[600_000];

  private static final String LONG_KEY = "k".repeat(256);

  private final Set<String> sent = ConcurrentHashMap.newKeySet();

  @ParameterizedTest
  @ValueSource(ints = {FormatLevel.BASE, FormatLevel.CURRENT})
  void messagesSurviveARollingRestartWithOnlyWhatTheLevelHas(int level, @TempDir Path root)
      throws Exception {
    try (MemoryCluster cluster =
        new MemoryCluster(root, link -> link.pipeline().addLast(new AtLevel(level)))) {
      List<Integer> nodes = List.of(0, 1, 2);
      nodes.forEach(cluster::broker);
      for (int node : nodes) {
        cluster.start(node, Map.of());
      }
      // The running nodes would restate their own levels.
      cluster
          .server(0)
          .broker()
          .catalog()
          .submit(new Change.Put(new Member(3, "other", 1, level, 0)))
          .get();

      for (int node : nodes) {
        try (Connection connection = cluster.connect(node)) {
          publish(connection.createChannel());
        }
        for (int reader : nodes) {
          try (Connection connection = cluster.connect(reader)) {
            for (String queue : QUEUES) {
              take(connection.createChannel(), queue);
            }
          }
        }
        cluster.stop(node);
        cluster.start(node, Map.of());
        try (Connection connection = cluster.connect((node + 1) % nodes.size())) {
          takeAndDelete(connection.createChannel());
        }
      }
    }
    assertEquals(level == FormatLevel.BASE ? Set.of() : UNKNOWN_TO_BASE, sent);
  }

  @ParameterizedTest
  @ValueSource(ints = {FormatLevel.SCANS, FormatLevel.CURRENT})
  void longRoutingKeyGoesOnlyToANodeThatCanShortenIt(int level, @TempDir Path root)
      throws Exception {
    try (MemoryCluster cluster =
        new MemoryCluster(root, link -> link.pipeline().addLast(new AtLevel(level)))) {
      List<AmqpServer> nodes = List.of(cluster.start(0, Map.of()), cluster.start(1, Map.of()));
      try (Connection home = cluster.connect(0);
          Connection other = cluster.connect(1)) {
        home.createChannel().queueDeclare("q", false, false, false, null);
        Channel reader = other.createChannel();
        for (AmqpServer node : nodes) {
          for (byte[] body : List.of(new byte[1], LARGE)) {
            enqueue(
                node,
                new Message("", LONG_KEY, List.of(), new byte[2], body, false, 0, Message.NO_TTL));
            Await.strictly("the message", () -> reader.messageCount("q") == 1);
            assertEquals("k".repeat(255), reader.basicGet("q", true).getEnvelope().getRoutingKey());
          }
        }
      }
    }
    assertEquals(level == FormatLevel.CURRENT, sent.contains(LONG_KEY));
  }

  /** Stores a message as a topic's feed does. */
  private static void enqueue(AmqpServer node, Message message) {
    BrokerWorker worker = node.broker().worker(node.transport().eventLoops().next());
    var queue = requireNonNull(node.broker().definitions().queue("/", "q"));
    worker.loop().execute(() -> worker.enqueue(List.of(queue), message, new Confirm(ok -> {})));
  }

  private static void publish(Channel channel) throws Exception {
    channel.confirmSelect();
    for (String queue : QUEUES) {
      channel.queueDeclare(queue, true, false, false, Map.of("x-queue-type", queue));
      channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, LARGE);
      channel.waitForConfirmsOrDie(60_000);
    }
  }

  private static void takeAndDelete(Channel channel) throws Exception {
    for (String queue : QUEUES) {
      assertTrue(take(channel, queue).getEnvelope().isRedeliver());
      channel.queueDelete(queue);
    }
  }

  private static GetResponse take(Channel channel, String queue) throws IOException {
    Await.strictly("a message in " + queue, () -> channel.messageCount(queue) == 1);
    GetResponse response = channel.basicGet(queue, false);
    assertArrayEquals(LARGE, response.getBody());
    return response;
  }

  /** Rewrites a link's frames, each a length, a type, a call id or level, and a body. */
  private final class AtLevel extends ChannelOutboundHandlerAdapter {
    private static final int TYPE_POSITION = 4;
    private static final int BODY_POSITION = 13;
    private static final String BEAT = "\0\0\0\4beat";
    private static final int UNTAGGED_BEAT_BYTES =
        new RecordCodec<>(Beat.class)
            .toBytes(new Beat(0, true, true, true, true, 0, List.of(), 0, false, false, false))
            .length;

    private final int level;

    AtLevel(int level) {
      this.level = level;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
      ByteBuf frame = (ByteBuf) message;
      String text = frame.toString(ISO_8859_1);
      UNKNOWN_TO_BASE.stream().filter(text::contains).forEach(sent::add);
      if (text.contains(LONG_KEY)) {
        sent.add(LONG_KEY);
      }
      boolean isPing = frame.getByte(TYPE_POSITION) == 0;
      if (isPing) {
        frame.setLong(TYPE_POSITION + 1, level);
      } else if (level == FormatLevel.BASE && text.startsWith(BEAT, BODY_POSITION)) {
        int end = BODY_POSITION + BEAT.length() + UNTAGGED_BEAT_BYTES;
        frame.writerIndex(end).setInt(0, end - Integer.BYTES);
      }
      context.write(frame, promise);
    }
  }
}
