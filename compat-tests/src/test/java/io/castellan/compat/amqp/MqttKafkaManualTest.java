package io.castellan.compat.amqp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.deployment.ExternalCommand;
import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.testing.FreePorts;
import io.castellan.testing.ThirdParty;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Types the commands of docs/guide/mqtt-kafka.md into a new installation. Only the ports differ.
 */
@Tag("slow")
class MqttKafkaManualTest {
  private final int offset = FreePorts.offset(1883, 2181, 5672, 8048, 8080, 9092, 15672, 15675);

  @TempDir Path home;

  @Test
  void fiveCommandsLeadFromADeviceToAKafkaConsumer() throws Exception {
    ThirdParty.require(
        shell("command -v mosquitto_pub && command -v curl").succeeds(),
        "Install mosquitto-clients and curl");
    Path project = CastellanLauncher.home();
    BinScriptsFixture.create(home);
    Files.createDirectory(home.resolve("config"));
    for (String sample : List.of("config/zoo.cfg", "config/server.properties")) {
      Files.copy(project.resolve(sample), home.resolve(sample));
    }
    String[] blocks =
        Files.readString(project.resolve("docs/guide/mqtt-kafka.md")).split("```\\w*\n", -1);
    List<String> commands = blocks[1].lines().toList();
    assertEquals(5, commands.size());
    try {
      shell(commands.get(0) + " --port-offset " + offset).output();
      String output = shell("cat logs/*.log").output();
      assertTrue(output.matches("(?s).* mqtt on [^\n]*" + (1883 + offset) + ".*"), output);
      assertThePluginToolKeepsMqttOn();
      for (String command : commands.subList(1, 5)) {
        output =
            shell(
                    Pattern.compile("1883|9092|15672")
                        .matcher(command)
                        .replaceAll(port -> "" + (Integer.parseInt(port.group()) + offset)))
                .output();
      }
      assertEquals(blocks[3].strip(), output.strip());
    } finally {
      shell("bin/castellan stop --port-offset " + offset).run();
    }
  }

  private void assertThePluginToolKeepsMqttOn() throws Exception {
    String tool = "bin/rabbitmq-plugins -n rabbit-" + offset + "@localhost ";
    assertTrue(shell(tool + "enable rabbitmq_shovel").output().contains("rabbitmq_web_mqtt"));
    assertTrue(shell(tool + "disable rabbitmq_mqtt").run().err().contains("--mqtt"));
    assertEquals(
        "[rabbitmq_management,rabbitmq_shovel].\n",
        Files.readString(home.resolve("data/kafka-offset-" + offset + "/enabled_plugins")));
  }

  private ExternalCommand shell(String line) {
    return ExternalCommand.of(
        "env", "HOME=" + home, "no_proxy=localhost", "bash", "-c", "cd && " + line);
  }
}
