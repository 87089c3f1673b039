package io.castellan.server.console.zookeeper;

import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ZooKeeperClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.message.GetData;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** The data of a znode, with Kafka's secrets masked. */
public record ZnodeData(
    @OpenApiDescription("Null unless the data is UTF-8 without control characters")
        @Nullable String text,
    @OpenApiDescription("Null if the znode's data is null") @Nullable String base64,
    @OpenApiDescription("Whether secrets were replaced with [hidden]") boolean masked) {
  private static final int MAX_BYTES = 2 << 20;

  /**
   * Reads a znode's data. Fails without fetching the data if {@code stat} shows that it is too
   * large.
   */
  static Versioned read(ZooKeeperClient zooKeeper, String path, Stat stat) {
    if (stat.dataLength() > MAX_BYTES) {
      throw OperationException.conflict(
          "The console reads at most "
              + NumberAndTimeFormatter.bytes((long) MAX_BYTES)
              + " of data, and "
              + path
              + " has more. Use zkCli.sh.");
    }
    GetData.Response response = ZnodeDetails.existing(path, zooKeeper.getData(path));
    byte[] stored = response.data();
    if (stored == null) {
      return new Versioned(new ZnodeData(null, null, false), response.stat());
    }
    byte[] masked = KafkaSecretMasker.mask(path, stored);
    byte[] shown = masked == null ? stored : masked;
    return new Versioned(
        new ZnodeData(
            ZnodeDataEncoding.asText(shown),
            ZnodeDataEncoding.BASE64.encode(shown),
            masked != null),
        response.stat());
  }

  /**
   * Reads a znode's data for editing or export. Throws a 403 failure if the data holds Kafka
   * secrets, which the console masks.
   */
  static Versioned readUnmasked(ZooKeeperClient zooKeeper, String path) {
    Versioned read = read(zooKeeper, path, ZnodeDetails.existing(path, zooKeeper.stat(path)));
    if (read.data().masked()) {
      throw OperationException.forbidden(
          path
              + " holds secrets of Kafka, so the console does not edit or export it. Change them"
              + " through Kafka, for example with castellan config.");
    }
    return read;
  }

  /**
   * A znode's data and its stat. Both come from one getData response, so the version matches the
   * data.
   */
  record Versioned(ZnodeData data, Stat stat) {}

  byte[] bytes() {
    return base64 == null ? new byte[0] : Base64.getDecoder().decode(base64);
  }
}
