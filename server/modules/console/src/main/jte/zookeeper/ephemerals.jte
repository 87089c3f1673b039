@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.console.zookeeper.EphemeralZnodeList
@import io.castellan.server.console.zookeeper.ZnodePage
@import io.castellan.server.console.zookeeper.ZkSearchAndPagingParams
@param TemplateContext page
@param ZkSearchAndPagingParams input
@param EphemeralZnodeList model
@template.zookeeper.sectionPage(page = page, title = "Ephemeral znodes", content = @`
  @if(!model.disabled())@template.zookeeper.warnings(model.warnings())@endif
  @template.zookeeper.commandTable(page = page, noun = "ephemeral znodes", command = "dump", disabled = model.disabled(), search = input.search(), rows = model.ephemerals(), content = @`
    <thead><tr><th scope="col">Path</th><th scope="col">Owner session</th></tr></thead>
    <tbody>
    @for(var row : model.ephemerals().items())
      <tr>
        <th scope="row" class="wrap">@if(page.hasZooKeeper())<a href="${page.link(ZnodePage.url(row.path()))}">${row.path()}</a>@else${row.path()}@endif</th>
        <td class="mono"><a href="${page.link(UrlBuilder.withParameter("/zookeeper/sessions", "search", row.session()))}">${row.session()}</a></td>
      </tr>
    @endfor
    </tbody>
  `)
  @if(page.hasZooKeeper())<p class="muted">Znodes that you may not read can be missing.</p>@endif
`)
