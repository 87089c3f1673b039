package io.castellan.server.console.zookeeper;

import io.castellan.server.ops.client.ZooKeeperClient;

/**
 * The form that edits a znode's data.
 *
 * @param version the version of the data in the form
 * @param canBeText whether an HTML text area can hold the data without altering it
 */
public record ZnodeEditForm(
    String path, int version, ZnodeDataEncoding encoding, String data, boolean canBeText) {

  /**
   * The parameters of the edit page: the znode's path, and whether to show its data as hex even if
   * the data is text.
   */
  public record Selection(String path, boolean hex) {}

  static ZnodeEditForm fetch(ZooKeeperClient zooKeeper, Selection selection) {
    ZnodeData.Versioned read = ZnodeData.readUnmasked(zooKeeper, selection.path());
    byte[] bytes = read.data().bytes();
    ZnodeDataEncoding lossless = ZnodeDataEncoding.forEditing(bytes);
    ZnodeDataEncoding encoding = selection.hex() ? ZnodeDataEncoding.HEX : lossless;
    return new ZnodeEditForm(
        selection.path(),
        read.stat().version(),
        encoding,
        encoding.encode(bytes),
        lossless != ZnodeDataEncoding.HEX);
  }
}
