package io.castellan.compat.bench;

import io.castellan.compat.harness.TempServerDirectories;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import java.io.IOException;
import java.util.List;

/**
 * Measures an ensemble of three servers with 10,000,000 znodes. They have only 10 bytes of data
 * each, so that three copies of the tree fit one machine.
 */
final class ZnodeScaleScenario implements ScaleScenario {
  private static final int DATA_BYTES = 10;
  private static final int HEAP_GIB = 3;

  private final BenchmarkLoadGenerator loadGenerator;

  ZnodeScaleScenario(BenchmarkLoadGenerator loadGenerator) {
    this.loadGenerator = loadGenerator;
  }

  @Override
  public String name() {
    return "znodes";
  }

  @Override
  public int fullSize() {
    return 10_000_000;
  }

  @Override
  public void run(int size, ScaleStepMeter meter) throws IOException {
    try (TempServerDirectories workspace = new TempServerDirectories("bench-scale");
        BenchmarkZkEnsemble ensemble =
            new BenchmarkZkEnsemble(false, workspace, ScaleBenchmark.jvmOptions(HEAP_GIB))) {
      Members members = new Members(ensemble);
      meter.measure(
          "create",
          members,
          () -> {
            loadGenerator.fillLargeTree(ensemble.followerAddress(), "/tree", size, DATA_BYTES);
            for (int index = 0; index < ensemble.servers().size(); index++) {
              awaitZnodes(ensemble, index, size);
            }
          });
      int member = ensemble.awaitLeader();
      meter.measure("leader election", members, () -> ensemble.killLeader(member));
      members.measured = member;
      meter.measure("restart after kill -9", members, () -> start(ensemble, member, size));
      ensemble.servers().get(member).kill();
      ensemble.deleteData(member);
      meter.measure("snapshot sync", members, () -> start(ensemble, member, size));
      meter.measure(
          "clean restart",
          members,
          () -> {
            ensemble.servers().get(member).stop();
            start(ensemble, member, size);
          });
    }
  }

  private static void start(BenchmarkZkEnsemble ensemble, int index, int size) {
    ensemble.start(index);
    awaitZnodes(ensemble, index, size);
  }

  private static void awaitZnodes(BenchmarkZkEnsemble ensemble, int index, int size) {
    Await.until(
        "all znodes on server " + (index + 1),
        ScaleStepMeter.TIMEOUT,
        () -> ensemble.znodeCount(index) > size);
  }

  private static final class Members implements ScaleStepMeter.Servers {
    private final BenchmarkZkEnsemble ensemble;

    /**
     * The index of the server whose memory the benchmark reports. While that server is stopped, the
     * next one is used.
     */
    private int measured;

    Members(BenchmarkZkEnsemble ensemble) {
      this.ensemble = ensemble;
    }

    @Override
    public List<TestServer> processes() {
      return ensemble.servers();
    }

    @Override
    public TestServer measuredServer() {
      TestServer server = processes().get(measured);
      return server.isAlive() ? server : processes().get(measured + 1);
    }
  }
}
