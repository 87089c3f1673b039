package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.raw.Answer;
import io.castellan.compat.raw.Op;
import io.castellan.compat.raw.Ops;
import io.castellan.compat.raw.RawSession;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Compares the responses of a single-server ensemble to valid and invalid reconfig requests with
 * Apache ZooKeeper's.
 */
@ExtendWith(LeakCheck.class)
class ReconfigRequestsTest {
  private static final int GET_DATA = 4;
  private static final long ANY = -1;
  private static final String CONFIG = "/zookeeper/config";
  private static final String TWO = "server.2=127.0.0.1:1:2;3,server.3=127.0.0.1:4:5;6,";
  private static final String OBSERVER = "server.2=127.0.0.1:1:2:observer;3";

  private final Map<Path, String> ownPorts = new HashMap<>();

  @Test
  void reconfigResponsesAndConfigFilesMatchApache() {
    try (Twins twins =
        new Twins(
            "reconfig",
            this::prepare,
            "reconfigEnabled=true",
            "standaloneEnabled=false",
            "initLimit=10",
            "syncLimit=5",
            "dynamicConfigFile=zoo.cfg.dynamic",
            "DigestAuthenticationProvider.superDigest=super:xQJmxLMiHGwaqBvst5y6rkB6HQs=")) {
      twins.assertAlike(ReconfigRequestsTest::converse);
      List<Map<String, String>> files = ownPorts.keySet().stream().map(this::files).toList();
      assertTrue(files.get(0).containsKey("zoo.cfg.dynamic.100000000"), () -> "" + files.get(0));
      assertEquals(files.get(0), files.get(1));
    }
  }

  private void prepare(Path directory) {
    String ports = Ports.free() + ":" + Ports.free();
    ownPorts.put(directory, ports);
    try {
      Files.createDirectories(directory.resolve("data"));
      Files.writeString(directory.resolve("data/myid"), "1");
      Files.writeString(directory.resolve("zoo.cfg.dynamic"), "server.1=127.0.0.1:" + ports);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> converse(int port) {
    List<String> answers = new ArrayList<>();
    try (RawSession session = RawSession.open(port)) {
      Stream.of(
              Ops.read(GET_DATA, CONFIG, false),
              Ops.reconfig(null, null, null, 77),
              Ops.reconfig(null, null, null, ANY),
              Ops.reconfig(OBSERVER, null, null, ANY),
              Ops.auth("digest", "super:admin"),
              Ops.reconfig("", "", null, ANY),
              Ops.reconfig("nonsense", null, null, ANY),
              Ops.reconfig("server.x=127.0.0.1:1:2;3", null, null, ANY),
              Ops.reconfig("server.2=127.0.0.1:1:2", null, null, ANY),
              Ops.reconfig("server.2=127.0.0.1:1;3", null, null, ANY),
              Ops.reconfig("server.2=127.0.0.1:1:1;3", null, null, ANY),
              Ops.reconfig("server.2=127.0.0.1:1:2:leader;3", null, null, ANY),
              Ops.reconfig("server.2=127.0.0.1:1:2|127.0.0.1:4:5;3", null, null, ANY),
              Ops.reconfig("server.2=127.0.0.1:one:2;3", null, null, ANY),
              Ops.reconfig("server.2=127.0.0.1:1:2;3", null, null, ANY),
              Ops.reconfig("server.2=10.0.0.1:1:2:observer;3", null, null, 77),
              Ops.reconfig(null, "1", null, ANY),
              Ops.reconfig(null, "one", null, ANY),
              Ops.reconfig(null, "7", null, ANY),
              Ops.reconfig(null, null, "", ANY),
              Ops.reconfig(null, null, "dataDir=/a", ANY),
              Ops.reconfig(null, null, "server.2=127.0.0.1:1:2:observer;3", ANY),
              Ops.reconfig(null, null, "server.2=127.0.0.1:1:2;3", ANY),
              Ops.reconfig(null, null, "server.2=nonsense", ANY),
              Ops.reconfig(null, null, "server.x=127.0.0.1:1:2;3", ANY),
              Ops.reconfig(null, null, TWO + "group.1=2", ANY),
              Ops.reconfig(null, null, TWO + "weight.2=1", ANY),
              Ops.reconfig(null, null, TWO + "group.1=2:3,weight.2=0,weight.3=0", ANY),
              Ops.reconfig(OBSERVER, null, null, ANY),
              Ops.reconfig("server.3=127.0.0.1:4:5:observer;6", "2", null, ANY),
              Ops.read(GET_DATA, CONFIG, false))
          .forEach(op -> answers.addAll(ask(session, op)));
    }
    return answers;
  }

  private static List<String> ask(RawSession session, Op op) {
    return session.ask(op).answers().stream().map(answer -> op + ": " + readable(answer)).toList();
  }

  /**
   * Decodes a config, which arrives as Base64 because it has several lines, and masks the server's
   * own ports.
   */
  private static String readable(Answer answer) {
    String[] parts = answer.text().split(" ", 2);
    try {
      String config = new String(Base64.getDecoder().decode(parts[0]), StandardCharsets.UTF_8);
      return answer.error() + " " + withoutOwnPorts(config) + " " + parts[parts.length - 1];
    } catch (IllegalArgumentException e) {
      return answer.error() + " " + answer.text();
    }
  }

  private static String withoutOwnPorts(String config) {
    return config.replaceAll("127.0.0.1:\\d{5}:\\d{5}", "own");
  }

  /** Returns the normalized entries of each config file in the directory. */
  private Map<String, String> files(Path directory) {
    Map<String, String> files = new TreeMap<>();
    try (Stream<Path> all = Files.list(directory)) {
      for (Path file : all.filter(f -> f.getFileName().toString().startsWith("zoo")).toList()) {
        Properties entries = new Properties();
        entries.load(new StringReader(Files.readString(file)));
        entries.remove("clientPort");
        String text = new TreeMap<>(entries).toString().replace(directory.toString(), "…");
        files.put(file.getFileName().toString(), withoutOwnPorts(text));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return files;
  }
}
