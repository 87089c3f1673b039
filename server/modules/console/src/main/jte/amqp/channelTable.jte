@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.ConnectionPageRoutes
@import io.castellan.server.console.web.ListPage
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ListPage<ConnectionPageRoutes.Channel> channels
@param boolean withConnection
@if(channels.total() == 0)
  <div class="empty"><h2>No channels</h2></div>
@else
  <div>
    <div class="table-scroll" tabindex="0">
      <table>
        <thead>
        <tr>
          @if(withConnection)<th scope="col">Connection</th><th scope="col">User</th>@endif
          <th scope="col">Channel</th><th scope="col" class="numeric">Consumers</th><th scope="col" class="numeric">Prefetch</th>
          <th scope="col" class="numeric">Unacked</th><th scope="col" class="numeric">Published</th><th scope="col" class="numeric">Delivered</th>
        </tr>
        </thead>
        <tbody>
        @for(var channel : channels.items())
          <tr>
            @if(withConnection)<td class="wrap"><a href="${page.link(ConnectionPageRoutes.url(channel.connection()))}">${channel.connection()}</a></td><td>${channel.user()}</td>@endif
            <th scope="row">${number(channel.number())}@if(!channel.mode().isEmpty()) <span class="badge">${channel.mode()}</span>@endif</th>
            <td class="numeric">${number(channel.consumers())}</td>
            <td class="numeric">${Long.valueOf(0).equals(channel.prefetch()) ? "No limit" : number(channel.prefetch())}</td>
            <td class="numeric">${number(channel.unacknowledged())}</td>
            <td class="numeric">${rate(channel.publishRate())}</td>
            <td class="numeric">${rate(channel.deliverRate())}</td>
          </tr>
        @endfor
        </tbody>
      </table>
    </div>
    @template.components.pager(page = page, list = channels)
  </div>
@endif
