package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.testing.FullMatrix;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the 2.7 console consumer (classic protocol) and the 4.4 console consumer (KIP-848
 * protocol) can take turns in one group.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
class CliConsumerProtocolSwitchTest {
  private static final String READ = "--topic t --group g --from-beginning --max-messages 1";

  @Test
  void classicAndConsumerProtocolsResumeFromEachOthersOffsets(@TempDir Path directory) {
    try (SingleBroker castellan = SingleBroker.castellan(directory, List.of());
        KafkaTestSetupClient old = new KafkaTestSetupClient(ApacheRelease.KAFKA_2_7_2);
        KafkaTestSetupClient modern = new KafkaTestSetupClient(ApacheRelease.KAFKA_4_4_0)) {
      String bootstrap = castellan.bootstrap();
      modern.createTopic(bootstrap, "t", 1);
      modern.write(bootstrap, "t", 3);

      assertEquals("value 0\n", old.run(ApacheCliTool.CONSOLE_CONSUMER, bootstrap, READ));
      assertType("Classic", modern, bootstrap);
      assertEquals(
          "value 1\n",
          modern.run(
              ApacheCliTool.CONSOLE_CONSUMER,
              bootstrap,
              READ + " --command-property group.protocol=consumer"));
      assertType("Consumer", modern, bootstrap);
      assertEquals("value 2\n", old.run(ApacheCliTool.CONSOLE_CONSUMER, bootstrap, READ));
      assertType("Classic", modern, bootstrap);
    }
  }

  private static void assertType(String type, KafkaTestSetupClient testClient, String bootstrap) {
    String groups = testClient.run(ApacheCliTool.GROUPS, bootstrap, "--list");
    assertTrue(groups.matches("(?s).*\ng +" + type + " .*"), groups);
  }
}
