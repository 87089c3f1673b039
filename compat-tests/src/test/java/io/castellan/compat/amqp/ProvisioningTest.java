package io.castellan.compat.amqp;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.libraries.ExternalProgramRunner;
import io.castellan.testing.FullMatrix;
import io.castellan.testing.ThirdParty;
import java.io.File;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The configuration management tools, which parse what the command line tools print. */
class ProvisioningTest {
  @OnBothServers
  @Tag("slow")
  void theNodeServesRabbitmqadmin(Vhost vhost, @TempDir Path directory) throws Exception {
    assumeInstalled("python3");
    Path script = directory.resolve("rabbitmqadmin");
    int port = vhost.node().httpPort();
    try (InputStream in =
        URI.create("http://127.0.0.1:" + port + "/cli/rabbitmqadmin").toURL().openStream()) {
      Files.copy(in, script);
    }
    Path config =
        Files.writeString(
            directory.resolve("admin.conf"), "[default]\nhostname = 127.0.0.1\nport = " + port);
    for (String step :
        Files.readString(resource("rabbitmqadmin.txt")).substring(2).split("(?m)^\\$ ", -1)) {
      String[] commandAndOutput = step.split("\n", 2);
      List<String> command =
          new ArrayList<>(
              List.of(
                  "python3",
                  script.toString(),
                  "--user=guest",
                  "-c",
                  config.toString(),
                  "-V",
                  vhost.name()));
      command.addAll(List.of(commandAndOutput[0].split(" ", -1)));
      CliToolResult result = AmqpNode.run(command, Map.of());
      String error =
          result.exitCode() == 0 ? "" : "exit " + result.exitCode() + ": " + result.err();

      // RabbitMQ's script ends some messages with an empty line.
      String actual = (result.out() + error).replace("\n\n", "\n");
      assertEquals(commandAndOutput[1], actual.replace(vhost.name(), "V"), step);
    }
  }

  @Test
  @FullMatrix
  void ansibleConverges(@TempDir Path directory) throws Exception {
    assumeInstalled("ansible-playbook");
    try (AmqpNode node = AmqpNode.start(Product.CASTELLAN, directory, List.of(), List.of())) {
      String[] command = {
        "ansible-playbook",
        "-e",
        "http_port=" + node.httpPort(),
        "-e",
        "ansible_python_interpreter=/usr/bin/python3",
        resource("playbook.yml").toString()
      };
      String first = run(node, 0, command);
      assertTrue(first.contains("changed=12 "), first);
      String second = run(node, 0, command);
      assertTrue(second.contains("changed=0 "), second);
      assertEquals(503, node.http("GET", "health/checks/is-in-service", "").status());
      assertTrue(node.http("GET", "queues/shop/jobs.new", "").body().contains("\"max-length\":9"));
    }
  }

  @Test
  @FullMatrix
  void puppetConverges(@TempDir Path directory) throws Exception {
    assumeInstalled("puppet");
    try (AmqpNode node = AmqpNode.start(Product.CASTELLAN, directory, List.of(), List.of())) {
      // The exit code 2 stands for changes without failures.
      String[] command = {
        "puppet",
        "apply",
        "--detailed-exitcodes",
        "--vardir",
        directory.resolve("puppet").toString(),
        resource("site.pp").toString()
      };
      run(node, 2, command);
      run(node, 0, command);
      node.put("users/driver", "{'password':'changed','tags':'administrator,monitoring'}");
      run(node, 2, command);
      assertEquals(
          0, node.tool("rabbitmqctl", "authenticate_user", "driver", "pa(ss) word").exitCode());
    }
  }

  private static String run(AmqpNode node, int exitCode, String... command) throws Exception {
    Map<String, String> variables = new HashMap<>(node.environment());
    variables.put(
        "PATH", BinScriptsFixture.sharedBin() + File.pathSeparator + System.getenv("PATH"));
    variables.put("LC_ALL", "C.UTF-8");

    // Puppet runs the tools with another home directory.
    variables.put(
        "RABBITMQ_ERLANG_COOKIE",
        Files.readString(Path.of(requireNonNull(variables.get("HOME")), ".erlang.cookie")).strip());
    CliToolResult result = AmqpNode.run(List.of(command), variables);
    assertEquals(exitCode, result.exitCode(), () -> result.out() + result.err());
    return result.out();
  }

  private static void assumeInstalled(String program) throws Exception {
    ThirdParty.require(
        ExternalProgramRunner.firstThatRuns(program, "/usr/bin/" + program, "--version")
            .isPresent(),
        program + " is not installed");
  }

  private static Path resource(String name) throws Exception {
    return Path.of(requireNonNull(ProvisioningTest.class.getResource("/amqp/" + name)).toURI());
  }
}
