package io.castellan.server.amqp.connection;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.BasicMethod;
import io.castellan.amqp.protocol.ChannelMethod;
import io.castellan.amqp.protocol.ConfirmMethod;
import io.castellan.amqp.protocol.ConnectionMethod;
import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.Method;
import io.castellan.amqp.protocol.QueueMethod;
import io.castellan.amqp.protocol.TxMethod;
import io.castellan.server.amqp.MemoryCluster;
import io.castellan.server.amqp.MemoryLog;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.testing.Await;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The life cycle of connections and channels, and the order of their commands. */
class AmqpConnectionTest {
  private static final byte[] BODY = {1};
  private static MemoryCluster cluster;
  private RawAmqpClient client;

  @BeforeAll
  static void start(@TempDir Path root) throws Exception {
    cluster = new MemoryCluster(root);
    cluster.start(0, Map.of());
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @BeforeEach
  void connect() throws IOException {
    client = new RawAmqpClient(cluster.server(0).addresses().get(0));
  }

  @AfterEach
  void disconnect() throws IOException {
    client.close();
  }

  private <M extends Method> M call(int channel, Method request, Class<M> response)
      throws IOException {
    client.send(channel, request);
    return assertInstanceOf(response, client.skipTo(Method.class).method());
  }

  /** Returns the number of ready messages. */
  private long declare(int channel, String queue) throws IOException {
    return call(
            channel,
            new QueueMethod.Declare(queue, false, true, false, false, false, FieldTable.EMPTY),
            QueueMethod.DeclareOk.class)
        .messageCount();
  }

  @Test
  void confirmAndLaterCommandsWaitForTheCommitWhileOtherChannelsGoOn() throws Exception {
    declare(1, "held");
    call(1, new ConfirmMethod.Select(false), ConfirmMethod.SelectOk.class);
    ShardId shard =
        requireNonNull(cluster.server(0).broker().definitions().queue("/", "held")).shard();
    MemoryLog log = cluster.log(shard.topic(), shard.partition());
    log.hold();
    try {
      int before = log.records().size();
      client.write(RawAmqpClient.publish("held", BODY));
      Await.strictly("the append", () -> log.records().size() > before);
      client.send(1, new BasicMethod.Get("held", true));
      client.send(1, new BasicMethod.Qos(0, 1, false));
      call(2, new ChannelMethod.Open(), ChannelMethod.OpenOk.class);
    } finally {
      log.release();
    }
    List<Class<?>> responses = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      responses.add(client.skipTo(Method.class).method().getClass());
    }
    assertTrue(responses.remove(BasicMethod.Ack.class));
    assertEquals(List.of(BasicMethod.GetOk.class, BasicMethod.QosOk.class), responses);
  }

  @Test
  void channelErrorRequeuesItsMessagesAndFreesItsNumber() throws Exception {
    declare(1, "error");
    client.write(RawAmqpClient.publish("error", BODY));
    assertFalse(
        call(1, new BasicMethod.Get("error", false), BasicMethod.GetOk.class).redelivered());
    assertEquals(
        406, call(1, new BasicMethod.Ack(2, false), ChannelMethod.Close.class).replyCode());
    client.send(1, new ChannelMethod.CloseOk());
    call(1, new ChannelMethod.Open(), ChannelMethod.OpenOk.class);
    var again = call(1, new BasicMethod.Get("error", true), BasicMethod.GetOk.class);
    assertTrue(again.redelivered());
    assertEquals(1, again.deliveryTag());
  }

  @Test
  void commandOnAChannelThatIsNotOpenClosesTheConnection() throws Exception {
    assertEquals(504, call(7, new TxMethod.Select(), ConnectionMethod.Close.class).replyCode());
    client.send(0, new ConnectionMethod.CloseOk());
    assertThrows(EOFException.class, () -> client.skipTo(Method.class));
  }

  @Test
  void transactionStoresOnlyWhatItCommits() throws Exception {
    declare(1, "tx");
    call(1, new TxMethod.Select(), TxMethod.SelectOk.class);
    client.write(RawAmqpClient.publish("tx", BODY));
    call(1, new TxMethod.Rollback(), TxMethod.RollbackOk.class);
    client.write(RawAmqpClient.publish("tx", BODY));
    assertEquals(0, declare(1, "tx"));
    call(1, new TxMethod.Commit(), TxMethod.CommitOk.class);
    assertEquals(1, declare(1, "tx"));
  }

  @Test
  void lostSocketStoresItsPublishesAndRequeuesItsDeliveries() throws Exception {
    declare(1, "lost");
    client.write(RawAmqpClient.publish("lost", BODY));
    call(1, new BasicMethod.Get("lost", false), BasicMethod.GetOk.class);
    client.write(RawAmqpClient.publish("lost", BODY));
    disconnect();
    connect();
    Await.strictly("both messages", () -> declare(1, "lost") == 2);
  }
}
