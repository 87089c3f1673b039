package io.castellan.server.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.FindCoordinator;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.kafka.protocol.schema.Codec;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.WireWriter;
import io.netty.buffer.Unpooled;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorResponse;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares the error counts with Apache Kafka's for the responses whose top-level error code was
 * removed when they became batched (KIP-699, KIP-709).
 */
class ErrorCountsTest {
  private static final short NONE = ErrorCode.NONE.code();
  private static final short ERROR = ErrorCode.COORDINATOR_NOT_AVAILABLE.code();

  @ParameterizedTest
  @ValueSource(shorts = {0, 3})
  void unbatchedFindCoordinatorCountsTopLevelError(short version) {
    var apache = new FindCoordinatorResponseData().setErrorCode(ERROR);

    assertEquals(
        new FindCoordinatorResponse(apache).errorCounts(),
        count(new FindCoordinator.Response(0, ERROR, "", -1, "", -1, List.of()), version));
  }

  @ParameterizedTest
  @ValueSource(shorts = {4, 5})
  void batchedFindCoordinatorCountsOnlyErrorsOfCoordinators(short version) {
    var apache = new FindCoordinatorResponseData();
    apache.coordinators().add(new FindCoordinatorResponseData.Coordinator().setErrorCode(ERROR));
    var coordinator = new FindCoordinator.Response.Coordinator("g", -1, "", -1, ERROR, null);

    assertEquals(
        new FindCoordinatorResponse(apache).errorCounts(),
        count(new FindCoordinator.Response(0, NONE, "", 0, "", 0, List.of(coordinator)), version));
  }

  @ParameterizedTest
  @ValueSource(shorts = {8, 9})
  void batchedOffsetFetchCountsOnlyErrorsOfGroups(short version) {
    var apache = new OffsetFetchResponseData();
    apache.groups().add(new OffsetFetchResponseData.OffsetFetchResponseGroup().setErrorCode(ERROR));
    var group = new OffsetFetch.Response.Group("g", List.of(), ERROR);

    assertEquals(
        new OffsetFetchResponse(apache, version).errorCounts(),
        count(new OffsetFetch.Response(0, List.of(), NONE, List.of(group)), version));
  }

  @SuppressWarnings("unchecked")
  private static Map<Errors, Integer> count(Record response, short version) {
    Codec<Record> codec =
        Codecs.compiling(Runnable::run, 0).of((Class<Record>) response.getClass(), version);
    Map<Errors, Integer> interpreted = count(response, codec);
    assertEquals(interpreted, count(response, codec), "compiled");
    return interpreted;
  }

  private static Map<Errors, Integer> count(Record response, Codec<Record> codec) {
    WireWriter out = new WireWriter(Unpooled.buffer());
    codec.write(response, out);
    Map<Errors, Integer> counts = new HashMap<>();
    out.errorCounts().forEachError((error, n) -> counts.put(Errors.forCode(error.code()), n));
    if (out.errorCounts().successes() > 0) {
      counts.put(Errors.NONE, out.errorCounts().successes());
    }
    return counts;
  }
}
