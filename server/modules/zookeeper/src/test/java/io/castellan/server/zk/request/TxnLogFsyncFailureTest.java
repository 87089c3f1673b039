package io.castellan.server.zk.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.storage.StorageException;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.Create;
import io.castellan.zk.protocol.message.GetData;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that clients see nothing of a transaction whose fsync failed. */
class TxnLogFsyncFailureTest {
  private final StorageException diskFull =
      StorageException.failed(
          "force", Path.of("log.1"), new IOException("No space left on device"));

  private final DeterministicZkServer server = new DeterministicZkServer();

  @Test
  void doesNotAcknowledgeWriteWhenFsyncFails() {
    var client = openSession();
    client.send(1, OpCode.CREATE, new Create.Request("/kept", null, Acl.OPEN, 0)::write);
    server.runUntilIdle();
    long lastDurableZxid = server.ensemble.tree().lastZxid();
    client.send(2, OpCode.CREATE, new Create.Request("/lost", null, Acl.OPEN, 0)::write);
    client.send(3, OpCode.GET_DATA, new GetData.Request("/lost", false)::write);
    server.failDisk(diskFull);
    assertSame(diskFull, assertThrows(StorageException.class, server::runUntilIdle));
    assertEquals(
        List.of(0), client.errors(), "neither the write nor the read after it gets a response");
    assertEquals(lastDurableZxid, server.ensemble.tree().lastZxid());
  }

  @Test
  void otherClientsDoNotSeeWriteWhenFsyncFails() {
    var writer = openSession();
    var reader = openSession();
    reader.send(1, OpCode.EXISTS, new GetData.Request("/lost", true)::write);
    server.runUntilIdle();
    writer.send(1, OpCode.CREATE, new Create.Request("/lost", null, Acl.OPEN, 0)::write);
    server.failDisk(diskFull);
    assertThrows(StorageException.class, server::runUntilIdle);
    reader.send(2, OpCode.GET_DATA, new GetData.Request("/lost", false)::write);
    server.runEnsembleLane();
    assertEquals(List.of(-101, -101), reader.errors());
    assertEquals(List.of(), reader.events);
  }

  @Test
  void doesNotCreateSessionWhenFsyncFails() {
    var client = server.connect().open(10_000);
    server.failDisk(diskFull);
    assertThrows(StorageException.class, server::runUntilIdle);
    Connect.Response connectResponse = client.session;
    assertEquals(null, connectResponse);
  }

  private DeterministicZkServer.TestClient openSession() {
    var client = server.connect().open(10_000);
    server.runUntilIdle();
    return client;
  }
}
