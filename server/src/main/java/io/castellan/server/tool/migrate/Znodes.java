package io.castellan.server.tool.migrate;

import io.castellan.zk.protocol.message.GetData;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The znodes of one cluster. Paths are relative to its chroot. */
interface Znodes {
  /** Returns the znodes that exist among these, by path. */
  Map<String, GetData.Response> readAll(Collection<String> paths);

  /** Returns the sorted names of a znode's children; none if it does not exist. */
  List<String> children(String path);

  /** Returns a zxid that grows whenever the cluster runs. */
  long lastZxid();

  default GetData.@Nullable Response read(String path) {
    return readAll(List.of(path)).get(path);
  }
}
