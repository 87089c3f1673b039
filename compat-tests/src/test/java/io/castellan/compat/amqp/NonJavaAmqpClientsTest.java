package io.castellan.compat.amqp;

import static io.castellan.compat.amqp.Messages.awaitReady;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.libraries.ExternalProgramRunner;
import io.castellan.testing.ThirdParty;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs pika, Celery, amqplib, amqp-tools, stomp.py and stompjs, where they are installed. */
class NonJavaAmqpClientsTest {
  @OnBothServers
  void pika(Vhost vhost) throws Exception {
    assertPasses(vhost, python("pika"), script("pika_scenarios.py"), vhost.uri());
  }

  @OnBothServers
  void celery(Vhost vhost) throws Exception {
    assertPasses(vhost, python("celery"), script("celery_scenarios.py"));
  }

  @OnBothServers
  void amqplib(Vhost vhost) throws Exception {
    String library = ExternalProgramRunner.nodeLibrary("amqplib");
    ThirdParty.require(!library.isEmpty(), "amqplib for Node.js is not installed (npm -g)");
    assertPasses(vhost, "node", script("amqplib_scenarios.js"), library, vhost.uri());
  }

  @OnBothServers
  void stompPy(Vhost vhost) throws Exception {
    String port = Integer.toString(vhost.node().port(ProtocolPlugin.STOMP));
    assertPasses(vhost, python("stomp"), script("stomp_scenarios.py"), port, vhost.name());
  }

  @OnBothServers
  void stompjs(Vhost vhost) throws Exception {
    String library = ExternalProgramRunner.nodeLibrary("@stomp/stompjs");
    String ws = ExternalProgramRunner.nodeLibrary("ws");
    ThirdParty.require(
        !library.isEmpty() && !ws.isEmpty(), "@stomp/stompjs or ws is not installed (npm -g)");
    String url = "ws://127.0.0.1:" + vhost.node().port(ProtocolPlugin.WEB_STOMP) + "/ws";
    assertPasses(vhost, "node", script("stompjs_scenarios.js"), library, ws, url, vhost.name());
  }

  @OnBothServers
  void amqpTools(Vhost vhost) throws Exception {
    ThirdParty.require(
        ExternalProgramRunner.firstThatRuns("amqp-get", "/usr/bin/amqp-get", "--help").isPresent(),
        "amqp-tools is not installed (Debian: amqp-tools)");
    String url = "--url=" + vhost.uri();

    assertEquals("q\n", assertPasses(vhost, "amqp-declare-queue", url, "-d", "-q", "q"));
    for (String body : List.of("a", "b", "c", "d")) {
      assertPasses(vhost, "amqp-publish", url, "-p", "-r", "q", "-H", "name: value", "-b", body);
      awaitReady(vhost.channel(), "q", body.charAt(0) - 'a' + 1);
    }
    assertEquals("a", assertPasses(vhost, "amqp-get", url, "-q", "q"));
    assertEquals("bc", assertPasses(vhost, "amqp-consume", url, "-q", "q", "-c", "2", "cat"));
    assertEquals("1\n", assertPasses(vhost, "amqp-delete-queue", url, "-q", "q"));

    CliToolResult missing = AmqpNode.run(List.of("amqp-get", url, "-q", "q"), Map.of());
    assertEquals(1, missing.exitCode());
    assertEquals(
        "basic.get: server channel error 404, message: NOT_FOUND - no queue 'q' in vhost 'V'\n",
        vhost.anonymize(missing.err()));
  }

  private static String python(String module) throws Exception {
    Optional<String> python =
        ExternalProgramRunner.firstThatRuns(
            "/usr/bin/python3", "python3", "-c", "import " + module);
    ThirdParty.require(
        python.isPresent(), module + " is not installed (Debian: python3-" + module + ")");
    return python.orElseThrow();
  }

  private static String script(String name) throws Exception {
    return Path.of(requireNonNull(NonJavaAmqpClientsTest.class.getResource(name)).toURI())
        .toString();
  }

  /** Returns the standard output of a program that must succeed. */
  private static String assertPasses(Vhost vhost, String... command) throws Exception {
    CliToolResult result = AmqpNode.run(List.of(command), Map.of("AMQP_URI", vhost.uri()));
    assertEquals(0, result.exitCode(), () -> result.err() + result.out());
    return result.out();
  }
}
