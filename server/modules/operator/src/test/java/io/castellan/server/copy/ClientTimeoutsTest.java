package io.castellan.server.copy;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.cli.ClusterTarget;
import io.castellan.server.cli.Invocation;
import io.castellan.server.cli.Terminal;
import io.castellan.server.config.HostPort;
import io.castellan.server.config.KafkaClientSecurityConfig;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientTimeoutsTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Timeout(20) // The default request timeout is longer.
  void commandsAndCopiesLeaveASilentBrokerAtTheTimeoutOfTheirClientFile(boolean copies)
      throws IOException {
    Terminal terminal = Terminal.silent();
    try (var silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
        var call = new Invocation(terminal, Map.of())) {
      var target =
          new ClusterTarget(
              List.of(new HostPort("127.0.0.1", silent.getLocalPort())),
              KafkaClientSecurityConfig.NONE,
              Map.of("request.timeout.ms", "300"),
              "a file");
      var context = new CopyContext(new CopyReport(terminal.out()), call.transport(), call);
      ClusterClient client = copies ? context.connect("Source", target) : call.connect(target);

      String error = assertThrows(ClusterException.class, client::liveBrokers).toString();
      assertTrue(error.contains("127.0.0.1:" + silent.getLocalPort()), error);
    }
  }
}
