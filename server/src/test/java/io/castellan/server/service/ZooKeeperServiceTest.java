package io.castellan.server.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.config.ZooCfg;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ZooKeeperServiceTest {
  @Test
  void summaryListsTlsPortOnlyOnce(@TempDir Path directory) {
    InetSocketAddress plain = new InetSocketAddress(InetAddress.getLoopbackAddress(), 2181);
    InetSocketAddress secure = new InetSocketAddress(InetAddress.getLoopbackAddress(), 2281);
    ZooCfg config =
        ZooCfg.of(Map.of("dataDir", directory.toString(), "clientPort", "2181"), Map.of());
    ZooKeeperService service = new ZooKeeperService(config, (lane, cause) -> {});

    assertEquals(
        "ZooKeeper clients can connect to localhost:2181, or to localhost:2281 with TLS",
        service.summary(plain, secure).get(0));
    assertEquals(
        "ZooKeeper clients can connect to localhost:2281 with TLS",
        service.summary(secure, secure).get(0));
  }
}
