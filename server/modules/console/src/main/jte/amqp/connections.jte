@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.ConnectionPageRoutes
@import io.castellan.server.console.amqp.ListQuery
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ListQuery input
@param ConnectionPageRoutes.Connections model
@template.amqp.connectionsPage(page = page, title = "Connections", total = count(model.connections().total(), "connection"), content = @`
  @template.amqp.search(noun = "addresses and clients", search = input.search(), vhosts = model.vhosts(), vhost = input.vhost())
  @template.components.live(page = page, content = @`
    @if(model.connections().total() == 0)
      <div class="empty"><h2>No connections</h2><p>Without the tag monitoring or administrator, you see only your own.</p></div>
    @else
      <div>
        <div class="table-scroll" tabindex="0">
          <table>
            <thead><tr><th scope="col">Connection</th><th scope="col">Protocol</th><th scope="col">Vhost</th><th scope="col">User</th><th scope="col">State</th><th scope="col">Client</th><th scope="col" class="numeric">Channels</th></tr></thead>
            <tbody>
            @for(var connection : model.connections().items())
              <tr>
                <th scope="row" class="wrap">
                  <a href="${page.link(ConnectionPageRoutes.url(connection.name()))}">${connection.name()}</a>@if(connection.tls()) <span class="badge">TLS</span>@endif
                  <div class="muted">${connection.clientId().isEmpty() ? connection.label() : connection.clientId()}</div>
                </th>
                <td>${connection.protocol()}</td>
                <td>${connection.vhost()}</td>
                <td>${connection.user()}</td>
                <td>@template.amqp.state(connection.state())</td>
                <td class="wrap">${connection.client()}</td>
                <td class="numeric">${number(connection.channels())}</td>
              </tr>
            @endfor
            </tbody>
          </table>
        </div>
        @template.components.pager(page = page, list = model.connections())
      </div>
    @endif
  `)
`)
