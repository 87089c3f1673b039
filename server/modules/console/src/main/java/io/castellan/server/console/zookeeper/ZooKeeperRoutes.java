package io.castellan.server.console.zookeeper;

import io.castellan.server.console.web.FileDownloadResponse;
import io.castellan.server.console.web.NoParameters;
import io.castellan.server.console.web.RouteHandler;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.EnsembleStatus;
import io.castellan.server.ops.client.ZnodePaths;
import io.castellan.server.ops.client.ZooKeeperClient;
import io.castellan.server.ops.client.ZooKeeperCredentials;
import java.util.Objects;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** The pages and API endpoints for znodes, sessions, watches and the ensemble. */
public final class ZooKeeperRoutes {
  private final RouteTable routes;
  private final ClusterConnectionConfig cluster;
  private final KafkaMetadataZnodeMatcher kafka;

  /** The parameters of a console request that refers to one znode. */
  public record ZnodePath(String path) {
    /** Rejects an invalid znode path. */
    public ZnodePath {
      ZnodePaths.validate(path);
    }
  }

  /**
   * The console user's ZooKeeper identity.
   *
   * @param principal such as {@code digest:alice}; null without credentials
   */
  public record Identity(@Nullable String principal) {}

  /**
   * The input of the form where a user enters ZooKeeper credentials.
   *
   * @param path the znode whose page is shown after the form is submitted
   */
  public record ReturnPath(@Nullable String path) {}

  record Login(
      ZooKeeperCredentials.Scheme scheme, String user, String password, @Nullable String path) {
    @Override
    public String toString() {
      return credentials().principal();
    }

    ZooKeeperCredentials credentials() {
      return new ZooKeeperCredentials(scheme, user, password);
    }
  }

  private ZooKeeperRoutes(RouteTable routes, ClusterConnectionConfig cluster) {
    this.routes = routes;
    this.cluster = cluster;
    this.kafka = new KafkaMetadataZnodeMatcher(cluster.config());
  }

  /** Registers the console's HTTP routes for ZooKeeper. */
  public static void addTo(RouteTable routes, ClusterConnectionConfig cluster) {
    ZooKeeperRoutes section = new ZooKeeperRoutes(routes, cluster);
    section.addZnodeQueries();
    section.addZnodeActions();
    section.addServerQueries();
    section.addCredentialRoutes();
  }

  /**
   * Wraps a handler so that it receives the user's ZooKeeper client. Obtaining the client checks
   * the user's permissions, so every handler uses this wrapper or a {@link ServerInspector}.
   */
  private <I, O> RouteHandler<I, O> withClient(BiFunction<ZooKeeperClient, I, O> handler) {
    return (session, input) -> handler.apply(session.zooKeeper(cluster), input);
  }

  private void addZnodeQueries() {
    routes
        .query(
            "/zookeeper",
            "Show a znode",
            ZnodeDetails.Selection.class,
            ZnodePage.class,
            withClient((zooKeeper, selection) -> ZnodePage.fetch(zooKeeper, kafka, selection)))
        .pageOnly("zookeeper/znode.jte");
    routes.query(
        "/zookeeper/znodes",
        "Describe a znode and list its children. All ZooKeeper endpoints accept credentials in the"
            + " header "
            + ZooKeeperCredentials.HEADER
            + ": digest USER:PASSWORD, or sasl USER:PASSWORD",
        ZnodeDetails.Selection.class,
        ZnodeDetails.class,
        withClient(ZnodeDetails::fetch));
    routes.query(
        "/zookeeper/data",
        "Download a znode's data",
        ZnodePath.class,
        FileDownloadResponse.class,
        withClient((zooKeeper, input) ->
            new FileDownloadResponse(
                input.path().equals("/") ? "root" : ZnodePaths.name(input.path()),
                "application/octet-stream",
                ZnodeData.readUnmasked(zooKeeper, input.path()).data().bytes())));
    routes
        .query(
            "/zookeeper/edit",
            "Show the form for a znode's data",
            ZnodeEditForm.Selection.class,
            ZnodeEditForm.class,
            withClient(ZnodeEditForm::fetch))
        .pageOnly("zookeeper/edit.jte");
    routes
        .query(
            "/zookeeper/new",
            "Show the form for a new child of a znode",
            ZnodePath.class,
            Identity.class,
            withClient((zooKeeper, input) -> new Identity(zooKeeper.principal())))
        .pageOnly("zookeeper/create.jte");
  }

  private void addZnodeActions() {
    routes
        .action(
            "POST",
            "/zookeeper/znodes",
            "Create a persistent znode",
            ZnodeAdminActions.NewZnode.class,
            withClient(ZnodeAdminActions::create))
        .describedAs(input -> "Create znode " + input.path())
        .confirm(input ->
            kafka.warning(input.path()).isEmpty() ? null : kafka.warning(input.path()).strip())
        .thenShow(input ->
            ZnodePage.url(input.sequential() ? ZnodePaths.parent(input.path()) : input.path()));
    routes
        .action(
            "PUT",
            "/zookeeper/data",
            "Set a znode's data",
            ZnodeAdminActions.DataChange.class,
            withClient(ZnodeAdminActions::setData))
        .describedAs(input -> "Overwrite the data of " + input.path())
        .confirm(
            input -> "ZooKeeper does not keep the previous data." + kafka.warning(input.path()))
        .thenShow(input -> ZnodePage.url(input.path()));
    routes
        .action(
            "PUT",
            "/zookeeper/acl",
            "Set a znode's ACL",
            ZnodeAdminActions.AclChange.class,
            withClient(ZnodeAdminActions::setAcl))
        .describedAs(input -> "Replace the ACL of " + input.path())
        .confirm(input ->
            "Clients that the new ACL does not name lose access. Without admin permission in"
                + " it, you cannot change it back."
                + kafka.warning(input.path()))
        .thenShow(input -> ZnodePage.url(input.path()));
    routes
        .action(
            "DELETE",
            "/zookeeper/znodes",
            "Delete a znode",
            ZnodeAdminActions.Deletion.class,
            withClient(ZnodeAdminActions::delete))
        .describedAs(input ->
            "Delete znode " + input.path() + (input.recursive() ? " and all its descendants" : ""))
        .confirm(input -> "This cannot be undone." + kafka.warning(input.path()))
        .thenShow(input -> ZnodePage.url(ZnodePaths.parent(input.path())));
  }

  private void addServerQueries() {
    routes
        .query(
            "/zookeeper/sessions",
            "List the connections and sessions of all ZooKeeper servers",
            ZkSearchAndPagingParams.class,
            ZooKeeperSessionList.class,
            (session, search) ->
                ZooKeeperSessionList.fetch(new ServerInspector(session, cluster), search))
        .page("zookeeper/sessions.jte");
    routes
        .query(
            "/zookeeper/watches",
            "List the data watches of all ZooKeeper servers",
            ZkSearchAndPagingParams.class,
            WatchList.class,
            (session, search) -> WatchList.fetch(new ServerInspector(session, cluster), search))
        .page("zookeeper/watches.jte");
    routes
        .query(
            "/zookeeper/ephemerals",
            "List the ephemeral znodes",
            ZkSearchAndPagingParams.class,
            EphemeralZnodeList.class,
            (session, search) ->
                EphemeralZnodeList.fetch(new ServerInspector(session, cluster), search))
        .page("zookeeper/ephemerals.jte");
    routes
        .query(
            "/zookeeper/ensemble",
            "Describe the members of the ZooKeeper ensemble",
            NoParameters.class,
            EnsembleStatus.class,
            withClient((zooKeeper, input) -> zooKeeper.ensembleStatus()))
        .page("zookeeper/ensemble.jte");
  }

  private void addCredentialRoutes() {
    routes
        .query(
            "/zookeeper/credentials",
            "Show the form for ZooKeeper credentials",
            ReturnPath.class,
            Identity.class,
            withClient((zooKeeper, input) -> new Identity(zooKeeper.principal())))
        .pageOnly("zookeeper/credentials.jte");
    routes
        .action(
            "POST",
            "/zookeeper/credentials",
            "Enter ZooKeeper credentials",
            Login.class,
            withClient((zooKeeper, login) -> {
              zooKeeper.logIn(login.credentials());
              return "Your ZooKeeper requests now use " + login.credentials().principal() + ".";
            }))
        .sessionOnly()
        .describedAs(login -> "Use the ZooKeeper credentials of " + login.credentials().principal())
        .thenShow(login -> ZnodePage.url(Objects.requireNonNullElse(login.path(), "/")));
    routes
        .action(
            "DELETE",
            "/zookeeper/credentials",
            "Forget the ZooKeeper credentials",
            NoParameters.class,
            withClient((zooKeeper, input) -> {
              zooKeeper.logOut();
              return "The console has forgotten your ZooKeeper credentials.";
            }))
        .sessionOnly()
        .thenShow(input -> "/zookeeper/credentials");
  }
}
