package io.castellan.server.console.zookeeper;

import io.castellan.server.console.web.ListPage;
import io.castellan.server.failure.OperationException;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ZnodeChildPageCollector;
import io.castellan.server.ops.client.ZnodePaths;
import io.castellan.server.ops.client.ZooKeeperClient;
import io.castellan.server.text.NumberAndTimeFormatter;
import io.castellan.zk.protocol.data.Stat;
import io.castellan.zk.protocol.message.GetAcl;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A znode with one page of its children.
 *
 * @param data null if it cannot be read
 * @param children null if they cannot be listed
 * @param warnings why the data or the children are missing
 */
public record ZnodeDetails(
    String path,
    ZnodeStat stat,
    List<AclEntry> acl,
    @Nullable ZnodeData data,
    @Nullable ListPage<Child> children,
    List<String> warnings) {

  /**
   * How far a user can page into a znode's children. ZooKeeper returns the names unsorted, so all
   * names up to the requested page must be kept in memory.
   */
  private static final int MAX_PAGED_CHILDREN = 50_000;

  /**
   * The parameters of a request to show a znode: its path, and how to filter, sort and page its
   * children.
   */
  public record Selection(
      @OpenApiDescription("The znode; / by default") @Nullable String path,
      @OpenApiDescription("Lists only the children whose name contains this text")
          @Nullable String search,
      @OpenApiDescription("Lists the children in descending order") boolean descending,
      @OpenApiDescription("How the page shows the data; the API ignores it")
          ZnodeDataView.@Nullable Format format,
      @Nullable Integer page,
      @Nullable Integer pageSize) {

    /** Returns the path, without the trailing slash that people often type. */
    public String znode() {
      return path == null ? "/" : ZnodePaths.validate(path.replaceFirst("(?<=[^/])/$", ""));
    }
  }

  /**
   * A child of the znode.
   *
   * @param stat null if the user may not read the child, or if it has just been deleted
   */
  public record Child(String name, String path, @Nullable ZnodeStat stat) {}

  static ZnodeDetails fetch(ZooKeeperClient zooKeeper, Selection selection) {
    String path = selection.znode();
    int pageSize = ListPage.of(List.of(), null, selection.pageSize()).pageSize();
    // Read the stat before the data, so that the displayed version is never newer than the
    // displayed data.
    GetAcl.Response acl = existing(path, zooKeeper.getAcl(path));
    Stat stat = acl.stat();
    List<String> warnings = new ArrayList<>();
    ZnodeData data = null;
    ListPage<Child> children = null;
    try {
      data = ZnodeData.read(zooKeeper, path, stat).data();
    } catch (OperationException e) {
      warnings.add(e.getMessage());
    }
    try {
      children = children(zooKeeper, selection, stat.numChildren(), pageSize);
    } catch (OperationException e) {
      warnings.add(e.getMessage());
    }
    return new ZnodeDetails(
        path,
        ZnodeStat.of(stat),
        acl.acl().stream().map(AclEntry::of).toList(),
        data,
        children,
        warnings);
  }

  /**
   * Returns the response to a ZooKeeper read. Throws a 404 failure if the response is null, which
   * means that the znode does not exist.
   */
  static <T> T existing(String path, @Nullable T response) {
    if (response == null) {
      throw OperationException.notFound("There is no znode " + path + ".");
    }
    return response;
  }

  private static ListPage<Child> children(
      ZooKeeperClient zooKeeper, Selection selection, int numChildren, int pageSize) {
    String path = selection.znode();
    long wanted = (long) pageSize * Math.max(1, Objects.requireNonNullElse(selection.page(), 1));
    ZnodeChildPageCollector names =
        new ZnodeChildPageCollector(
            ZkSearchAndPagingParams.containing(selection.search()),
            selection.descending()
                ? ZnodeChildPageCollector.NAME_ORDER.reversed()
                : ZnodeChildPageCollector.NAME_ORDER,
            (int) Math.min(wanted, MAX_PAGED_CHILDREN));
    zooKeeper.selectChildren(path, numChildren, names);
    if (Math.min(wanted, names.matches()) > MAX_PAGED_CHILDREN) {
      throw OperationException.badRequest(
          "The console pages through the first "
              + NumberAndTimeFormatter.number(MAX_PAGED_CHILDREN)
              + " children. Filter them, or reverse the order.");
    }
    ListPage<String> page = ListPage.of(names.names(), selection.page(), pageSize);
    Map<String, Stat> stats =
        zooKeeper.stats(page.map(name -> ZnodePaths.child(path, name)).items());
    List<Child> rows = new ArrayList<>();
    for (String name : page.items()) {
      String child = ZnodePaths.child(path, name);
      Stat stat = stats.get(child);
      rows.add(new Child(name, child, stat == null ? null : ZnodeStat.of(stat)));
    }
    return new ListPage<>(rows, page.page(), pageSize, names.matches());
  }
}
