package io.castellan.server.ops.groups;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.server.lag.Assignments;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class ConnectAssignmentParserTest {
  @Test
  void truncatedConsumerAssignmentIsParsedAsEmpty() {
    byte[] assignment =
        Bytes.copyOf(
                ConsumerProtocol.serializeAssignment(
                    new ConsumerPartitionAssignor.Assignment(
                        List.of(new TopicPartition("a", 2), new TopicPartition("a", 0)))))
            .toByteArray();

    assertEquals(Map.of("a", List.of(0, 2)), Assignments.ofClassic(Bytes.wrap(assignment)));
    for (int length = 0; length < assignment.length; length++) {
      assertEquals(Map.of(), Assignments.ofClassic(Bytes.wrap(Arrays.copyOf(assignment, length))));
    }
  }

  @Test
  void parsesIncrementalKafkaConnectAssignmentIntoFullTaskList() {
    byte[] previous = connectAssignment(List.of(-1, 0, 1), List.of());
    ByteBuf metadata =
        Unpooled.buffer()
            .writeShort(1)
            .writeShort(0)
            .writeLong(0)
            .writeInt(previous.length)
            .writeBytes(previous);

    assertEquals(
        List.of("c", "c task 1", "c task 2"),
        ConnectAssignmentParser.connectTasks(
            Bytes.copyOf(metadata), Bytes.wrap(connectAssignment(List.of(2), List.of(0)))));
    assertEquals(List.of(), ConnectAssignmentParser.connectTasks(Bytes.EMPTY, Bytes.EMPTY));
  }

  /**
   * Returns a serialized Kafka Connect assignment (protocol version 1) that assigns and revokes
   * tasks of a connector named "c".
   */
  private static byte[] connectAssignment(List<Integer> assigned, List<Integer> revoked) {
    ByteBuf out =
        Unpooled.buffer().writeShort(1).writeShort(0).writeShort(0).writeShort(0).writeLong(0);
    for (List<Integer> tasks : List.of(assigned, revoked)) {
      out.writeInt(1).writeShort(1).writeByte('c').writeInt(tasks.size());
      tasks.forEach(out::writeInt);
    }
    return ByteBufUtil.getBytes(out.writeInt(0));
  }
}
