package io.castellan.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Test;

class EveryBrokerTest {
  private static final ApiMessage NO_TOPIC = new MetadataResponseData();

  @Test
  void waitsForATopicAndItsLeader() throws IOException {
    assertWaitsForTheLast(brokers -> brokers.awaitTopic("t"), NO_TOPIC, topic(-1, 1), topic(1, 1));
  }

  @Test
  void waitsForAFullIsr() throws IOException {
    assertWaitsForTheLast(
        brokers -> brokers.awaitInSync("t"), NO_TOPIC, topic(1, 1), topic(1, 2, 1));
  }

  @Test
  void waitsForADeletion() throws IOException {
    assertWaitsForTheLast(brokers -> brokers.awaitNoTopic("t"), topic(-1, 1), NO_TOPIC);
  }

  @Test
  void waitsForAConfig() throws IOException {
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "t");
    assertWaitsForTheLast(
        brokers -> brokers.awaitConfig(topic, "key", "new"), config("old"), config("new"));
  }

  /** One broker is in the last state at once. The other gives a response in each. */
  private static void assertWaitsForTheLast(Consumer<EveryBroker> barrier, ApiMessage... states)
      throws IOException {
    try (ScriptedBroker prompt = new ScriptedBroker(states[states.length - 1]);
        ScriptedBroker lagging = new ScriptedBroker(states)) {
      barrier.accept(EveryBroker.of(prompt.address() + "," + lagging.address()));

      assertEquals(List.of(), List.copyOf(prompt.responses));
      assertEquals(List.of(), List.copyOf(lagging.responses));
    }
  }

  private static ApiMessage topic(int leader, Integer... isr) {
    var partition =
        new MetadataResponsePartition()
            .setLeaderId(leader)
            .setReplicaNodes(List.of(1, 2))
            .setIsrNodes(List.of(isr));
    var metadata = new MetadataResponseData();
    metadata
        .topics()
        .add(new MetadataResponseTopic().setName("t").setPartitions(List.of(partition)));
    return metadata;
  }

  private static ApiMessage config(String value) {
    var config = new DescribeConfigsResourceResult().setName("key").setValue(value);
    return new DescribeConfigsResponseData()
        .setResults(List.of(new DescribeConfigsResult().setConfigs(List.of(config))));
  }

  /** An old broker, which has one API up to version 2. */
  private static final class ScriptedBroker implements AutoCloseable {
    private static final short VERSION = 2;

    final Queue<ApiMessage> responses;
    private final ApiVersionsResponseData versions = new ApiVersionsResponseData();
    private final ServerSocket listener = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());

    ScriptedBroker(ApiMessage... script) throws IOException {
      responses = new ConcurrentLinkedQueue<>(List.of(script));
      versions.apiKeys().add(new ApiVersion().setApiKey(script[0].apiKey()).setMaxVersion(VERSION));
      new Thread(this::serve, "scripted-broker").start();
    }

    String address() {
      return "127.0.0.1:" + listener.getLocalPort();
    }

    private void serve() {
      while (true) {
        try (Socket socket = listener.accept()) {
          DataInputStream in = new DataInputStream(socket.getInputStream());
          RequestHeader header = RequestHeader.parse(ByteBuffer.wrap(in.readNBytes(in.readInt())));
          ByteBuffer response =
              RequestUtils.serialize(
                  header.toResponseHeader().data(),
                  (short) 0,
                  header.apiKey() == ApiKeys.API_VERSIONS ? versions : responses.remove(),
                  (short) Math.min(header.apiVersion(), VERSION));
          DataOutputStream out = new DataOutputStream(socket.getOutputStream());
          out.writeInt(response.remaining());
          Channels.newChannel(out).write(response);
        } catch (IOException closed) {
          return;
        }
      }
    }

    @Override
    public void close() throws IOException {
      listener.close();
    }
  }
}
