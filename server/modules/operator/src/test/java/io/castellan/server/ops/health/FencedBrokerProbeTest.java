package io.castellan.server.ops.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.DescribeCluster.Response.Broker;
import io.castellan.kafka.protocol.message.DescribeConfigs;
import io.castellan.kafka.protocol.message.DescribeConfigs.Response.ResourceResult;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.health.PeerReport;
import io.castellan.server.health.PeerReports;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.KafkaSender;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Broker 1 is live, and broker 3 is fenced. */
@Timeout(30)
class FencedBrokerProbeTest {
  private static final List<Broker> FENCED = List.of(new Broker(3, "host3", 9092, null, true));

  private final ClusterClient cluster =
      new ClusterClient(List::of, (address, id) -> new FencedBroker());
  private Metadata.Response own = metadata("cluster", 1, 3);
  private PeerReports report = PeerReports.NONE;
  private List<Broker> fencedLater = FENCED;
  private boolean isSilent;
  private int connections;
  private volatile boolean isClosed;

  @Test
  void brokerThatHasNotHeardOfItsFencingIsCutOff() {
    assertEquals(Set.of(3L), cutOff().byId().keySet(), "Apache's gives no report");
    report = report(true, "");
    assertEquals(report, cutOff());
  }

  @Test
  void brokerThatKnowsItIsFencedIsCutOffOnlyIfItSaysSo() {
    own = metadata("cluster", 1);
    report = report(true, "");
    assertEquals(PeerReports.NONE, cutOff(), "it is shutting down");
    report = report(false, "");
    assertEquals(report, cutOff());
  }

  @Test
  void diskFaultFinishedStartOrOtherClusterIsNoBrokenLink() {
    report = report(false, "the metadata directory does not respond");
    assertEquals(PeerReports.NONE, cutOff());
    report = PeerReports.NONE;
    fencedLater = List.of();
    assertEquals(PeerReports.NONE, cutOff());
    fencedLater = FENCED;
    own = metadata("other", 3);
    assertEquals(PeerReports.NONE, cutOff());
  }

  @Test
  void silentBrokerIsDownAndDelaysOnlyTheFirstCheck() {
    isSilent = true;
    var probe = new FencedBrokerProbe();

    assertEquals(PeerReports.NONE, cutOff(probe));
    assertEquals(PeerReports.NONE, cutOff(probe));
    assertEquals(List.of(1, true), List.of(connections, isClosed));
  }

  private PeerReports cutOff() {
    return cutOff(new FencedBrokerProbe());
  }

  private PeerReports cutOff(FencedBrokerProbe probe) {
    return probe.cutOff(cluster, metadata("cluster", 1), FENCED, () -> fencedLater);
  }

  private static PeerReports report(boolean isConnected, String fault) {
    return PeerReports.of(
        List.of(PeerReport.ofBroker(3, isConnected, Set.of(), Set.of(1L), fault, 1)));
  }

  private static Metadata.Response metadata(String clusterId, int... live) {
    var brokers =
        IntStream.of(live)
            .mapToObj(id -> new Metadata.Response.Broker(id, "host" + id, 9092, null))
            .toList();
    return new Metadata.Response(0, brokers, clusterId, 1, List.of(), 0, (short) 0);
  }

  private final class FencedBroker implements KafkaSender {
    FencedBroker() {
      connections++;
    }

    @Override
    public <T> CompletableFuture<T> send(KafkaCall<?, T> call) {
      return isSilent
          ? new CompletableFuture<>()
          : CompletableFuture.completedFuture(respond(call));
    }

    private <R extends Record, T> T respond(KafkaCall<R, T> call) {
      var entry =
          new ResourceResult(
              ReportCalls.NODE_KEY,
              report.text(),
              true,
              false,
              (byte) 5,
              false,
              List.of(),
              (byte) 0,
              null);
      var result =
          new DescribeConfigs.Response.Result((short) 0, "", (byte) 4, "3", List.of(entry));
      Record response =
          call.api() == ApiKey.METADATA ? own : new DescribeConfigs.Response(0, List.of(result));
      return call.convert().apply(call.responseType().cast(response));
    }

    @Override
    public void close() {
      isClosed = true;
    }
  }
}
