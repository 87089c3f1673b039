@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.AmqpOverview
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param AmqpOverview model
!{var totals = model.totals();}
!{String title = page.isAmqpOnly() ? "Overview" : "AMQP overview";}
@template.layout(page = page, title = title, content = @`
  <link rel="stylesheet" href="${page.asset("overview.css")}">
  @template.components.live(page = page, content = @`
    <header class="page-header">
      <h1>${title}</h1>
      @if(totals != null)<p class="muted wrap">Cluster <span class="mono">${totals.clusterName()}</span></p>@endif
    </header>
    @template.overview.health(page = page, status = model.status(), headline = model.headline(), problems = model.problems())
    @if(totals != null)
      <dl class="stats">
        @template.components.stat(label = "Ready messages", value = number(totals.ready()), detail = totals.unacknowledged() == null ? null : "and " + number(totals.unacknowledged()) + " unacknowledged")
        @template.components.stat(label = "Published", value = rate(totals.publishRate()), detail = rate(totals.deliverRate()) + " delivered")
        @template.components.stat(label = "Queues", value = number(totals.queues()), detail = totals.consumers() == null ? null : "with " + count(totals.consumers(), "consumer"))
        @template.components.stat(label = "Connections", value = number(totals.connections()), detail = totals.channels() == null ? null : "with " + count(totals.channels(), "channel"))
      </dl>
    @endif
    @if(!model.nodes().isEmpty())
      <section class="card">
        <div class="toolbar"><h2>Nodes</h2></div>
        <div class="table-scroll" tabindex="0">
          <table>
            <thead>
            <tr>
              <th scope="col">Node</th><th scope="col">State</th><th scope="col" class="numeric">Memory</th><th scope="col" class="numeric">Memory limit</th>
              <th scope="col" class="numeric">Free disk</th><th scope="col" class="numeric">Disk minimum</th><th scope="col" class="numeric">Uptime</th>
            </tr>
            </thead>
            <tbody>
            @for(var node : model.nodes())
              <tr>
                <th scope="row" class="wrap">${node.name()}</th>
                <td>
                  @if(!node.running())<span class="badge error">Down</span>@elseif(!node.memoryAlarm() && !node.diskAlarm())<span class="badge ok">Running</span>@endif
                  @if(node.memoryAlarm())<span class="badge error">Memory alarm</span>@endif
                  @if(node.diskAlarm())<span class="badge error">Disk alarm</span>@endif
                </td>
                <td class="numeric">${bytes(node.memoryBytes())}</td>
                <td class="numeric">${bytes(node.memoryLimitBytes())}</td>
                <td class="numeric">${bytes(node.diskFreeBytes())}</td>
                <td class="numeric">${bytes(node.diskFreeLimitBytes())}</td>
                <td class="numeric">${duration(node.uptimeMs())}</td>
              </tr>
            @endfor
            </tbody>
          </table>
        </div>
      </section>
    @endif
    @template.overview.notChecked(model.notChecked())
  `)
  @template.amqp.charts(page = page)
  @if(!model.listeners().isEmpty())
    <section class="card">
      <div class="toolbar"><h2>Listeners</h2></div>
      <div class="table-scroll" tabindex="0">
        <table>
          <thead><tr><th scope="col">Protocol</th><th scope="col">Node</th><th scope="col">Address</th><th scope="col" class="numeric">Port</th></tr></thead>
          <tbody>
          @for(var listener : model.listeners())
            <tr><th scope="row">${listener.protocol()}</th><td class="wrap">${listener.node()}</td><td class="mono">${listener.address()}</td><td class="numeric">${listener.port()}</td></tr>
          @endfor
          </tbody>
        </table>
      </div>
    </section>
  @endif
`)
