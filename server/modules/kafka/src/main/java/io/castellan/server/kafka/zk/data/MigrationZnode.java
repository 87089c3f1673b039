package io.castellan.server.kafka.zk.data;

import org.jspecify.annotations.Nullable;

/** The znode {@code /migration}, in which KRaft controllers track a migration (KIP-866). */
public final class MigrationZnode {
  public static final String PATH = "/migration";

  private MigrationZnode() {}

  /** Returns whether the metadata has been copied to KRaft, which then holds the valid copy. */
  public static boolean isMigrated(byte @Nullable [] data) {
    return ZnodeJsonObject.parse(PATH, data).longValue("kraft_metadata_offset") >= 0;
  }
}
