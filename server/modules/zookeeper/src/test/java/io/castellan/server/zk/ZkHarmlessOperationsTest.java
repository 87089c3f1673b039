package io.castellan.server.zk;

import static io.castellan.server.zk.ZkVolumeSite.DATA;
import static io.castellan.server.zk.ZkVolumeSite.LOG;

import io.castellan.testing.FullMatrix;
import io.castellan.testing.RealTimers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The twin of the table of accidents: after each of these operations, Apache ZooKeeper starts
 * unattended and loses nothing, and so must Castellan.
 */
@Tag("slow")
@RealTimers
class ZkHarmlessOperationsTest {
  private static final String ALL = "*";
  private static final String SNAPSHOTS_AND_LOGS = "{snapshot,log}.*";

  @TempDir Path directory;

  interface Operation {
    void run(ZkVolumeSite site) throws Exception;
  }

  static Stream<Arguments> table() {
    return Stream.of(
            row("log copied first", site -> copyApart(site, LOG, DATA), 1, 3),
            row("snapshots copied first", site -> copyApart(site, DATA, LOG), 1, 3),
            row("fixture reused", site -> restoreTwice(site, ALL), 1, 3),
            row(
                "only snapshots and logs restored",
                site -> restoreTwice(site, SNAPSHOTS_AND_LOGS),
                1,
                3),
            row("reset", site -> reset(site, ALL), 1),
            row("only snapshots and logs deleted", site -> reset(site, SNAPSHOTS_AND_LOGS), 1, 3),
            row("crash loop", ZkHarmlessOperationsTest::crashLoop, 1, 3),
            row("log moved into dataDir and out", ZkHarmlessOperationsTest::moveLog, 1),
            row("log deleted behind a snapshot", ZkHarmlessOperationsTest::deleteCoveredLog, 1),
            row(
                "member killed and recreated without its log",
                ZkHarmlessOperationsTest::killWithoutLog,
                2,
                3),
            row(
                "members recreated without their logs in turn",
                ZkHarmlessOperationsTest::rollWithoutLogs,
                3))
        .flatMap(cells -> cells);
  }

  private static Stream<Arguments> row(String name, Operation operation, Integer... sizes) {
    return Stream.of(sizes).map(servers -> Arguments.of(name, servers, operation));
  }

  @ParameterizedTest(name = "{0}, {1} servers")
  @MethodSource("table")
  void castellanStartsAndLosesNothing(String name, int servers, Operation operation)
      throws Exception {
    run(new ZkVolumeSite(directory, servers, id -> false), operation);
  }

  @ParameterizedTest(name = "{0}, {1} servers")
  @MethodSource("table")
  @FullMatrix
  void apacheStartsAndLosesNothing(String name, int servers, Operation operation) throws Exception {
    run(new ZkVolumeSite(directory, servers, id -> true), operation);
  }

  /** The epoch files are then older than the log. */
  @Test
  void castellanAlsoSurvivesAnElectionBetweenTheCopies() throws Exception {
    run(
        new ZkVolumeSite(directory, 3, id -> false),
        site -> {
          backUp(site, DATA);
          site.stop(site.ids);
          site.start();
          site.write("second");
          backUp(site, LOG);
          restore(site, ALL);
        });
  }

  @Test
  void memberWithoutItsLogHealsFromApacheServers() throws Exception {
    run(new ZkVolumeSite(directory, 3, id -> id > 1), ZkHarmlessOperationsTest::killWithoutLog);
  }

  private static void run(ZkVolumeSite site, Operation operation) throws Exception {
    try (site) {
      site.start();
      site.write("first");
      site.verify();
      operation.run(site);
      site.start();
      site.verify();
    }
  }

  private static void copyApart(ZkVolumeSite site, String first, String second) throws Exception {
    backUp(site, first);
    site.write("later");
    backUp(site, second);
    restore(site, ALL);
  }

  private static void restoreTwice(ZkVolumeSite site, String files) throws Exception {
    site.stop(site.ids);
    backUp(site, DATA, LOG);
    for (int i = 0; i < 2; i++) {
      site.start();
      site.write("later");
      restore(site, files);
    }
  }

  private static void reset(ZkVolumeSite site, String files) throws IOException {
    site.stop(site.ids);
    site.delete(site.ids, DATA, files);
    site.delete(site.ids, LOG, files);
    site.owed.clear();
  }

  /** A copy of an idle server's files is what a kill would leave. */
  private static void crashLoop(ZkVolumeSite site) throws Exception {
    for (int i = 0; i < 3; i++) {
      site.start();
      backUp(site, DATA, LOG);
      restore(site, ALL);
    }
  }

  private static void moveLog(ZkVolumeSite site) throws Exception {
    for (String target : List.of(DATA, "new-disk")) {
      site.stop(site.ids);
      site.copy(site.ids, site.logVolume, target, "log.*");
      site.delete(site.ids, site.logVolume, "log.*");
      site.logVolume = target;
      site.start();
      site.write(target);
    }
  }

  /** A standalone server writes a snapshot when it starts. */
  private static void deleteCoveredLog(ZkVolumeSite site) throws Exception {
    site.stop(site.ids);
    site.start();
    site.stop(site.ids);
    site.delete(site.ids, LOG, ALL);
  }

  private static void killWithoutLog(ZkVolumeSite site) throws IOException {
    List<Integer> member = List.of(1);
    site.copy(member, DATA, "killed", ALL);
    site.stop(member);
    site.copy(member, "killed", DATA, ALL);
    site.delete(member, LOG, ALL);
  }

  private static void rollWithoutLogs(ZkVolumeSite site) throws Exception {
    for (int id : site.ids) {
      site.stop(List.of(id));
      site.delete(List.of(id), LOG, ALL);
      site.start();
    }
  }

  private static void backUp(ZkVolumeSite site, String... volumes) throws IOException {
    for (String volume : volumes) {
      site.copy(site.ids, volume, "backup-" + volume, ALL);
    }
  }

  private static void restore(ZkVolumeSite site, String files) throws IOException {
    site.stop(site.ids);
    site.copy(site.ids, "backup-" + DATA, DATA, files);
    site.copy(site.ids, "backup-" + LOG, LOG, files);
    site.owed.removeIf(name -> name.startsWith("later"));
  }
}
