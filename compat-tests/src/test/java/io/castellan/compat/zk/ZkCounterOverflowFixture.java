package io.castellan.compat.zk;

import io.castellan.compat.raw.JuteRequestBytesBuilder;
import io.castellan.compat.raw.RawZkRequestFactory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.Adler32;

/** Builds a data directory whose counters are about to overflow, as after years of writes. */
final class ZkCounterOverflowFixture {
  private static final int MAGIC = 0x5a4b4c47;
  private static final int CREATE = 1;
  private static final int SET_DATA = 5;
  private static final int SET_ACL = 7;
  private static final int NEAR_MAX_INT = Integer.MAX_VALUE - 2;

  private ZkCounterOverflowFixture() {}

  /**
   * Writes a transaction log in which the cversion of {@code /counted} and the data and ACL
   * versions of {@code /versions} are about to overflow.
   */
  static void writeLog(Path directory) {
    JuteRequestBytesBuilder log =
        new JuteRequestBytesBuilder().writeInt(MAGIC).writeInt(2).writeLong(0);
    entry(log, 1, CREATE, create("/counted", 1));
    entry(log, 2, CREATE, create("/counted/first", NEAR_MAX_INT));
    entry(log, 3, CREATE, create("/versions", 2));
    entry(
        log,
        4,
        SET_DATA,
        new JuteRequestBytesBuilder()
            .writeString("/versions")
            .writeBuffer(null)
            .writeInt(Integer.MAX_VALUE));
    entry(
        log,
        5,
        SET_ACL,
        new JuteRequestBytesBuilder()
            .writeString("/versions")
            .writeAcl(RawZkRequestFactory.OPEN)
            .writeInt(Integer.MAX_VALUE));
    try {
      Path data = Files.createDirectories(directory.resolve("data").resolve("version-2"));
      Files.write(data.resolve("log.1"), log.bytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static JuteRequestBytesBuilder create(String path, int parentCversion) {
    return new JuteRequestBytesBuilder()
        .writeString(path)
        .writeBuffer(null)
        .writeAcl(RawZkRequestFactory.OPEN)
        .writeBoolean(false)
        .writeInt(parentCversion);
  }

  private static void entry(
      JuteRequestBytesBuilder log, long zxid, int type, JuteRequestBytesBuilder txn) {
    byte[] bytes =
        new JuteRequestBytesBuilder()
            .writeLong(1)
            .writeInt((int) zxid)
            .writeLong(zxid)
            .writeLong(1_700_000_000_000L)
            .writeInt(type)
            .writeRaw(txn.bytes())
            .bytes();
    Adler32 checksum = new Adler32();
    checksum.update(bytes);
    log.writeLong(checksum.getValue()).writeBuffer(bytes).writeRaw(new byte[] {'B'});
  }
}
