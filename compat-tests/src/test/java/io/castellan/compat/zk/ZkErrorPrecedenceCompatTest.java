package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkResponse;
import io.castellan.compat.raw.RawZkSession;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that Castellan and Apache ZooKeeper return the same error for a request that is invalid in
 * one or several ways. Every operation is tested, both on its own and inside a multi.
 *
 * <p>Both servers start empty and get identical requests, so even the zxids must match. One extra
 * or missing transaction would show in every later response.
 */
@ExtendWith(ProcessLeakCheck.class)
class ZkErrorPrecedenceCompatTest {

  private static final String MALFORMED_SECTION = "unreadable";

  /**
   * A JVM option that disables the container check, which would otherwise delete expired TTL nodes
   * during a slow run and consume zxids.
   */
  private static final String DISABLE_CONTAINER_CLEANUP =
      "-Dznode.container.checkIntervalMs=" + Integer.MAX_VALUE;

  /** A named group of ZooKeeper test requests. */
  private record Section(String name, List<RawZkRequest> ops) {}

  @ParameterizedTest
  @CsvSource({
    "default, ''",
    "all-features, extendedTypesEnabled=true enforceQuota=true reconfigEnabled=true",
    "ttl-emulation, extendedTypesEnabled=true emulate353TTLNodes=true"
  })
  void reportsSameErrorAsApacheWhenRequestHasSeveralErrors(String name, String lines)
      throws Exception {
    List<String> more = lines.isEmpty() ? List.of() : List.of(lines.split(" "));
    try (ApacheAndCastellanZkServers servers =
        new ApacheAndCastellanZkServers(directory -> more, DISABLE_CONTAINER_CLEANUP)) {
      servers.assertSameResults("errors-" + name, ZkErrorPrecedenceCompatTest::send);
    }
  }

  private static List<Section> sections() {
    List<Section> sections = new ArrayList<>();
    sections.add(new Section("tree setup", ZkRequestTestCases.tree()));
    sections.add(new Section("reads", ZkRequestTestCases.reads()));
    sections.add(new Section("multiRead", multiReads()));
    sections.add(new Section("create", ZkRequestTestCases.creates(1)));
    sections.add(new Section("create2", ZkRequestTestCases.creates(15)));
    sections.add(new Section("createContainer", ZkRequestTestCases.creates(19)));
    sections.add(new Section("createTTL", ZkRequestTestCases.createTtls()));
    sections.add(new Section("setData", ZkRequestTestCases.sets()));
    sections.add(new Section("setACL", ZkRequestTestCases.setAcls()));
    sections.add(new Section("reconfig", ZkRequestTestCases.reconfigs()));
    sections.add(new Section("watches", ZkRequestTestCases.watches()));
    List<RawZkRequest> multiOps = new ArrayList<>(ZkRequestTestCases.checks());
    multiOps.addAll(ZkRequestTestCases.creationsInMulti(1));
    multiOps.addAll(ZkRequestTestCases.creationsInMulti(15));
    multiOps.addAll(ZkRequestTestCases.creationsInMulti(19));
    multiOps.addAll(ZkRequestTestCases.createTtls());
    multiOps.addAll(ZkRequestTestCases.sets());
    multiOps.addAll(ZkRequestTestCases.deletes());
    sections.add(
        new Section("multi", multiOps.stream().map(ZkErrorPrecedenceCompatTest::inMulti).toList()));
    sections.add(new Section("delete", ZkRequestTestCases.deletes()));
    sections.add(
        new Section("remaining nodes", List.of(RawZkRequestFactory.read(12, "/t", false))));
    ZkRequestTestCases.quotas().forEach(op -> sections.add(new Section("quota", List.of(op))));
    // Send the malformed requests last. Apache ZooKeeper logs some of them as transactions and
    // Castellan does not, so the two servers' zxids differ from then on.
    sections.add(new Section(MALFORMED_SECTION, ZkRequestTestCases.malformed()));
    return sections;
  }

  private static List<RawZkRequest> multiReads() {
    List<RawZkRequest> reads =
        ZkRequestTestCases.reads().stream().filter(op -> op.type() == 4 || op.type() == 8).toList();
    return List.of(
        RawZkRequestFactory.multiRead(),
        RawZkRequestFactory.multiRead(reads.toArray(RawZkRequest[]::new)));
  }

  /**
   * Builds a multi of three operations: one that succeeds, the given operation, and another that
   * would succeed. If the given operation fails, the test can then compare the results reported
   * before and after it.
   */
  private static RawZkRequest inMulti(RawZkRequest op) {
    return RawZkRequestFactory.multi(
        RawZkRequestFactory.check("/t/p/there", -1),
        op,
        RawZkRequestFactory.setData("/t/p/there", null, -1));
  }

  private static List<String> send(int port) {
    try (RawZkSession session = RawZkSession.open(port)) {
      List<String> lines = new ArrayList<>();
      for (Section section : sections()) {
        RawZkSession.ExchangeResult result = session.exchange(section.ops);
        assertEquals(
            section.ops.size() + " responses",
            result.responses().size() + " responses" + (result.closed() ? ", closed" : ""),
            section.name);
        for (int i = 0; i < section.ops.size(); i++) {
          RawZkResponse response = result.responses().get(i);
          String outcome =
              section.name.equals(MALFORMED_SECTION)
                  ? "rejected=" + isRejected(response)
                  : response.toString();
          lines.add(section.ops.get(i) + " => " + outcome);
        }
      }
      return lines;
    }
  }

  private static boolean isRejected(RawZkResponse response) {
    return response.error() != 0 || response.text().startsWith("[-1 ");
  }
}
