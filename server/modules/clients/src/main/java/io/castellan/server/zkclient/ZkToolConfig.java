package io.castellan.server.zkclient;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.config.ConfigTable;
import io.castellan.server.config.Settings;
import io.castellan.server.config.ZooKeeperConnect;
import io.castellan.server.net.NettyTransport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * How a command reaches an ensemble: the {@code zookeeper.*} keys of its profile, and the JAAS
 * file.
 */
public final class ZkToolConfig {
  private static final int MAX_RESPONSE_BYTES = 64 << 20;

  private final ZooKeeperConnect connect;
  private final ZkClientSettings settings;

  public ZkToolConfig(String address, Map<String, String> profile) {
    Map<String, String> keys = new HashMap<>(profile);
    keys.keySet().removeIf(key -> !key.startsWith("zookeeper."));
    keys.put("zookeeper.connect", address);
    String digest = keys.remove("zookeeper.digest");
    connect = ZooKeeperConnect.of(Settings.of(ConfigTable.broker(), keys));
    settings =
        new ZkClientSettings(connect.chroot(), connect.sessionTimeoutMs())
            .withLogin(ZkClientSaslLoginLoader.find())
            .withMaxReceivedBytes(MAX_RESPONSE_BYTES)
            .withIdentities(
                digest == null
                    ? List.of()
                    : List.of(new ZkClientSettings.Identity("digest", digest.getBytes(UTF_8))));
  }

  public ZooKeeperConnect connect() {
    return connect;
  }

  public ZkClient start(NettyTransport transport) {
    return ZkClient.start(
        BlockingZkCalls.servers(connect, transport),
        settings,
        Runnable::run,
        ZkSessionEventListener.IGNORE);
  }
}
