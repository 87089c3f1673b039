@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.console.zookeeper.WatchList
@import io.castellan.server.console.zookeeper.ZnodePage
@import io.castellan.server.console.zookeeper.ZkSearchAndPagingParams
@param TemplateContext page
@param ZkSearchAndPagingParams input
@param WatchList model
@template.zookeeper.sectionPage(page = page, title = "ZooKeeper watches", content = @`
  @template.zookeeper.warnings(model.warnings())
  @if(!model.servers().isEmpty())
    <dl class="stats">
      @for(var server : model.servers())
        @template.components.stat(label = "Watches on " + server.server(), value = number(server.watches()), detail = count(server.connections(), "connection") + ", " + count(server.paths(), "path"))
      @endfor
    </dl>
  @endif
  @template.zookeeper.commandTable(page = page, noun = "watches", command = "wchp", disabled = model.disabled(), search = input.search(), rows = model.watches(), content = @`
    <thead><tr><th scope="col">Path</th><th scope="col">Session</th><th scope="col">Server</th></tr></thead>
    <tbody>
    @for(var row : model.watches().items())
      <tr>
        <th scope="row" class="wrap">@if(page.hasZooKeeper())<a href="${page.link(ZnodePage.url(row.path()))}">${row.path()}</a>@else${row.path()}@endif</th>
        <td class="mono"><a href="${page.link(UrlBuilder.withParameter("/zookeeper/sessions", "search", row.session()))}">${row.session()}</a></td>
        <td>${row.server()}</td>
      </tr>
    @endfor
    </tbody>
  `)
  <p class="muted">ZooKeeper reports data watches here, not child watches.@if(page.hasZooKeeper()) Paths that you may not read can be missing.@endif</p>
`)
