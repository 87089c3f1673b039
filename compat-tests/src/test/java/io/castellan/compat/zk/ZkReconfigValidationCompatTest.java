package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.raw.RawZkRequest;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkResponse;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Compares the responses of a single-server ensemble to valid and invalid reconfig requests with
 * Apache ZooKeeper's.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealProcesses("a path that is relative to the working directory")
class ZkReconfigValidationCompatTest {
  private static final int GET_DATA = 4;
  private static final long ANY_VERSION = -1;
  private static final String CONFIG = "/zookeeper/config";
  private static final String TWO_VOTERS = "server.2=127.0.0.1:1:2;3,server.3=127.0.0.1:4:5;6,";
  private static final String OBSERVER = "server.2=127.0.0.1:1:2:observer;3";

  @Test
  void reconfigResponsesAndConfigFilesMatchApache() throws Exception {
    try (ApacheAndCastellanZkServers servers =
        new ApacheAndCastellanZkServers(ZkReconfigValidationCompatTest::configure)) {
      servers.assertSameResults("reconfig-responses", ZkReconfigValidationCompatTest::sendRequests);
      List<String> files =
          servers.assertSameOn("reconfig-files", server -> files(server.directory()));
      assertTrue(files.contains("> zoo.cfg.dynamic.100000000"), files::toString);
    }
  }

  private static List<String> configure(Path directory) {
    String ports = FreePorts.free() + ":" + FreePorts.free();
    try {
      Files.createDirectories(directory.resolve("data"));
      Files.writeString(directory.resolve("data/myid"), "1");
      Files.writeString(directory.resolve("zoo.cfg.dynamic"), "server.1=127.0.0.1:" + ports);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return List.of(
        "reconfigEnabled=true",
        "standaloneEnabled=false",
        "initLimit=10",
        "syncLimit=5",
        "dynamicConfigFile=zoo.cfg.dynamic",
        "DigestAuthenticationProvider.superDigest=super:xQJmxLMiHGwaqBvst5y6rkB6HQs=");
  }

  private static List<String> sendRequests(int port) {
    List<String> responses = new ArrayList<>();
    try (RawZkSession session = RawZkSession.open(port)) {
      Stream.of(
              RawZkRequestFactory.read(GET_DATA, CONFIG, false),
              RawZkRequestFactory.reconfig(null, null, null, 77),
              RawZkRequestFactory.reconfig(null, null, null, ANY_VERSION),
              RawZkRequestFactory.reconfig(OBSERVER, null, null, ANY_VERSION),
              RawZkRequestFactory.auth("digest", "super:admin"),
              RawZkRequestFactory.reconfig("", "", null, ANY_VERSION),
              RawZkRequestFactory.reconfig("nonsense", null, null, ANY_VERSION),
              RawZkRequestFactory.reconfig("server.x=127.0.0.1:1:2;3", null, null, ANY_VERSION),
              RawZkRequestFactory.reconfig("server.2=127.0.0.1:1:2", null, null, ANY_VERSION),
              RawZkRequestFactory.reconfig("server.2=127.0.0.1:1;3", null, null, ANY_VERSION),
              RawZkRequestFactory.reconfig("server.2=127.0.0.1:1:1;3", null, null, ANY_VERSION),
              RawZkRequestFactory.reconfig(
                  "server.2=127.0.0.1:1:2:leader;3", null, null, ANY_VERSION),
              RawZkRequestFactory.reconfig(
                  "server.2=127.0.0.1:1:2|127.0.0.1:4:5;3", null, null, ANY_VERSION),
              RawZkRequestFactory.reconfig("server.2=127.0.0.1:one:2;3", null, null, ANY_VERSION),
              RawZkRequestFactory.reconfig("server.2=127.0.0.1:1:2;3", null, null, ANY_VERSION),
              RawZkRequestFactory.reconfig("server.2=10.0.0.1:1:2:observer;3", null, null, 77),
              RawZkRequestFactory.reconfig(null, "1", null, ANY_VERSION),
              RawZkRequestFactory.reconfig(null, "one", null, ANY_VERSION),
              RawZkRequestFactory.reconfig(null, "7", null, ANY_VERSION),
              RawZkRequestFactory.reconfig(null, null, "", ANY_VERSION),
              RawZkRequestFactory.reconfig(null, null, "dataDir=/a", ANY_VERSION),
              RawZkRequestFactory.reconfig(
                  null, null, "server.2=127.0.0.1:1:2:observer;3", ANY_VERSION),
              RawZkRequestFactory.reconfig(null, null, "server.2=127.0.0.1:1:2;3", ANY_VERSION),
              RawZkRequestFactory.reconfig(null, null, "server.2=nonsense", ANY_VERSION),
              RawZkRequestFactory.reconfig(null, null, "server.x=127.0.0.1:1:2;3", ANY_VERSION),
              RawZkRequestFactory.reconfig(null, null, TWO_VOTERS + "group.1=2", ANY_VERSION),
              RawZkRequestFactory.reconfig(null, null, TWO_VOTERS + "weight.2=1", ANY_VERSION),
              RawZkRequestFactory.reconfig(
                  null, null, TWO_VOTERS + "group.1=2:3,weight.2=0,weight.3=0", ANY_VERSION),
              RawZkRequestFactory.reconfig(OBSERVER, null, null, ANY_VERSION),
              RawZkRequestFactory.reconfig(
                  "server.3=127.0.0.1:4:5:observer;6", "2", null, ANY_VERSION),
              RawZkRequestFactory.read(GET_DATA, CONFIG, false))
          .forEach(op -> responses.addAll(send(session, op)));
    }
    return responses;
  }

  private static List<String> send(RawZkSession session, RawZkRequest op) {
    return session.exchange(op).responses().stream()
        .map(response -> op + ": " + readable(response))
        .toList();
  }

  /**
   * Formats a reconfig response for comparison. The response text holds the multi-line ensemble
   * config in Base64, so this method decodes it. The server's own ports are masked.
   */
  private static String readable(RawZkResponse response) {
    String[] parts = response.text().split(" ", 2);
    try {
      String config = new String(Base64.getDecoder().decode(parts[0]), StandardCharsets.UTF_8);
      return response.error() + " " + withoutOwnPorts(config) + " " + parts[parts.length - 1];
    } catch (IllegalArgumentException e) {
      return response.error() + " " + response.text();
    }
  }

  private static String withoutOwnPorts(String config) {
    return config.replaceAll("127.0.0.1:\\d{5}:\\d{5}", "own");
  }

  /** Returns the normalized entries of each config file in the directory. */
  private static List<String> files(Path directory) {
    List<String> files = new ArrayList<>();
    try (Stream<Path> all = Files.list(directory)) {
      for (Path file :
          all.filter(f -> f.getFileName().toString().startsWith("zoo")).sorted().toList()) {
        Properties entries = new Properties();
        entries.load(new StringReader(Files.readString(file)));
        entries.remove("clientPort");
        files.add("> " + file.getFileName());
        for (Object entry : new TreeMap<>(entries).entrySet()) {
          files.add(withoutOwnPorts(entry.toString().replace(directory.toString(), "DIR")));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return files;
  }
}
