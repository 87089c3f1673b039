package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.kafka.broker.BlankRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ErrorResponsesTest {
  private static final Uuid ID = new Uuid(1, 2);
  private static final ErrorCode ERROR = ErrorCode.POLICY_VIOLATION;

  private final Codecs codecs = Codecs.interpreted();

  @Test
  void everyVersionOfEveryApiCarriesTheError() throws Exception {
    List<String> without = new ArrayList<>();
    for (ApiKey api : ApiKey.values()) {
      for (int version = api.minVersion(); version <= api.maxVersion(); version++) {
        String response = respond(api, version, BlankRequest.MINUS_ONES.of(api, version, ID));
        if (!response.contains("rrorCode=" + ERROR.code())) {
          without.add(api + " " + version + " " + response);
        }
        // An entry that does not repeat the request's key cannot be matched to it.
        assertFalse(
            response.matches(".*\\b(partition|partitionIndex|partitionId|index)=0.*"), response);
        assertFalse(
            response.matches(".*\\b(name|topic|topicName|groupId|key|user|resourceName)=[,\\]].*")
                && !response.contains(ID.toString()),
            response);
      }
    }
    assertEquals(
        IntStream.range(0, 3)
            .mapToObj(version -> ApiKey.DESCRIBE_LOG_DIRS + " " + version + " null")
            .toList(),
        without);
  }

  @Test
  void noResponseWhereItWouldMislead() throws Exception {
    assertEquals(
        "null", respond(ApiKey.METADATA, 12, new Metadata.Request(null, false, false, false)));
    assertEquals(
        "null", respond(ApiKey.PRODUCE, 9, new Produce.Request(null, (short) 0, 0, List.of())));
  }

  /** Reflection on each entry would take seconds for the largest request. */
  @Test
  void entryAllocatesLittle() {
    int entries = 10_000;
    var broker = new DescribeConfigs.Request.Resource((byte) 4, "0", null);
    var request = new DescribeConfigs.Request(Collections.nCopies(entries, broker), false, false);
    var codec = codecs.of(DescribeConfigs.Response.class, 4);
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    assertNotNull(ErrorResponses.of(codec, request, ERROR, null));

    long before = threads.getCurrentThreadAllocatedBytes();
    assertNotNull(ErrorResponses.of(codec, request, ERROR, null));
    long bytes = (threads.getCurrentThreadAllocatedBytes() - before) / entries;

    assertTrue(bytes < 1000, bytes + " bytes for each entry");
  }

  private String respond(ApiKey api, int version, Record request) throws Exception {
    return roundTrip(codecs.of(BlankRequest.typeOf(api, "Response"), version), request);
  }

  private static <R extends Record> String roundTrip(Codec<R> codec, Record request) {
    R response = ErrorResponses.of(codec, request, ERROR, "why");
    if (response == null) {
      return "null";
    }
    ByteBuf bytes = Unpooled.buffer();
    codec.write(response, bytes);
    return codec.read(bytes).toString();
  }
}
