package io.castellan.server.copy.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpServer;
import io.castellan.server.copy.store.BackupExtras.AmqpPart;
import io.castellan.server.copy.store.BackupStore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Backups and servers without MQTT's retained messages. */
class OlderQueueServerTest {
  @Test
  void backupOf05HasNone() throws IOException {
    String json = "{'definitions':{'key':'k','position':0,'length':1,'crc':2},'streamTopics':[]}";
    AmqpPart part = BackupStore.parse(json.replace('\'', '"').getBytes(UTF_8), AmqpPart.class);
    assertNull(part.retained());
    assertEquals("AMQP's definitions", part.summary());
  }

  @Test
  void serverWithoutTheRoutesIsRecognizedAndAnImportFails() throws IOException {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(404, -1);
          exchange.close();
        });
    server.start();
    try {
      var api = new DefinitionsApi("http://127.0.0.1:" + server.getAddress().getPort(), Map.of());
      assertFalse(api.copiesRetained());
      assertThrows(IOException.class, () -> api.loadRetained("/", "{}"));
    } finally {
      server.stop(0);
    }
  }
}
