@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.connect.ConnectorList
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ConnectorList.Search input
@param ConnectorList model
@template.layout(page = page, title = "Connectors", content = @`
  <header class="page-header">
    <div><h1>Connectors</h1><p class="muted" id="connector-count">${count(model.connectors().total(), "connector")}</p></div>
  </header>
  <section class="card">
    <form class="toolbar" role="search">
      <input type="search" name="search" value="${input.search()}" placeholder="Search connectors" aria-label="Search connectors">
      <button>Search</button>
    </form>
    @template.components.live(page = page, cssClass = "card-body", alsoRefresh = "#connector-count", content = @`
      @if(model.connectors().total() == 0)
        <div class="empty">
          <h2>${input.search() == null ? "No connectors yet" : "No connector matches"}</h2>
          <p>A connector appears here once it is created through Connect's REST API.</p>
        </div>
      @else
        <div class="table-scroll" tabindex="0">
          <table>
            <thead><tr><th scope="col">Connector</th><th scope="col">Type</th><th scope="col">State</th><th scope="col">Worker</th><th scope="col" class="numeric">Tasks running</th></tr></thead>
            <tbody>
            @for(var connector : model.connectors().items())
              <tr>
                <th scope="row" class="wrap"><a href="${page.link(UrlBuilder.path("connectors", connector.name()))}">${connector.name()}</a></th>
                <td>${connector.type()}</td>
                <td>
                  @template.connect.state(connector.state())
                  @if(connector.failedTasks() > 0)<span class="badge error">${count(connector.failedTasks(), "task")} failed</span>@endif
                </td>
                <td class="mono">${connector.worker()}</td>
                <td class="numeric">${connector.runningTasks()} of ${connector.tasks()}</td>
              </tr>
            @endfor
            </tbody>
          </table>
        </div>
        @template.components.pager(page = page, list = model.connectors())
      @endif
    `)
  </section>
`)
