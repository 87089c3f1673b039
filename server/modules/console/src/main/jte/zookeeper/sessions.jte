@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.console.zookeeper.ZooKeeperSessionList
@import io.castellan.server.console.zookeeper.ZkSearchAndPagingParams
@param TemplateContext page
@param ZkSearchAndPagingParams input
@param ZooKeeperSessionList model
@template.zookeeper.sectionPage(page = page, title = "ZooKeeper sessions", content = @`
  @if(!model.disabled())@template.zookeeper.warnings(model.warnings())@endif
  @template.zookeeper.commandTable(page = page, noun = "sessions", command = "cons", disabled = model.disabled(), search = input.search(), rows = model.connections(), content = @`
    <thead>
    <tr>
      <th scope="col">Session</th><th scope="col">Client and server</th><th scope="col">Connected</th><th scope="col">Last request</th>
      <th scope="col" class="numeric">Received / sent</th><th scope="col" class="numeric">Queued</th><th scope="col" class="numeric">Latency avg / max</th>
    </tr>
    </thead>
    <tbody>
    @for(var row : model.connections().items())
      <tr>
        <th scope="row">
          @if(row.session() == null)
            <span class="muted">none yet</span>
          @else
            <div class="mono">${row.session()}</div>
            <small><a href="${page.link(UrlBuilder.withParameter("/zookeeper/ephemerals", "search", row.session()))}">Ephemerals</a> · <a href="${page.link(UrlBuilder.withParameter("/zookeeper/watches", "search", row.session()))}">Watches</a></small>
          @endif
        </th>
        <td><div>${row.client()}</div><small>to ${row.server()}</small></td>
        <td><div>@template.components.time(row.establishedMs())</div>@if(row.timeoutMs() != null)<small>session timeout ${duration(row.timeoutMs())}</small>@endif</td>
        <td class="mono">${row.lastOperation()}</td>
        <td class="numeric">${number(row.received())} / ${number(row.sent())}</td>
        <td class="numeric">${number(row.queued())}</td>
        <td class="numeric">${number(row.avgLatencyMs())} / ${number(row.maxLatencyMs())} ms</td>
      </tr>
    @endfor
    </tbody>
  `)
`)
