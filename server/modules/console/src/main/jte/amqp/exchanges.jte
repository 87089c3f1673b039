@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.Exchange
@import io.castellan.server.console.amqp.ListQuery
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ListQuery input
@param Exchange.Listing model
@template.layout(page = page, title = "Exchanges", content = @`
  <header class="page-header">
    <div><h1>Exchanges</h1><p class="muted">${count(model.exchanges().total(), "exchange")}</p></div>
    @if(!page.isReadOnly())<a class="button primary" href="${page.link(UrlBuilder.withParameter("/amqp/exchanges/new", "vhost", input.vhost()))}">Create exchange</a>@endif
  </header>
  <section class="card">
    @template.amqp.search(noun = "exchanges", search = input.search(), vhosts = model.vhosts(), vhost = input.vhost())
    @if(model.exchanges().total() == 0)
      <div class="empty"><h2>No exchange matches</h2><p>Only the exchanges of the vhosts that you may see are listed.</p></div>
    @else
      <div class="table-scroll" tabindex="0">
        <table>
          <thead><tr><th scope="col">Name</th><th scope="col">Vhost</th><th scope="col">Type</th><th scope="col" class="numeric">In</th><th scope="col" class="numeric">Out</th></tr></thead>
          <tbody>
          @for(var exchange : model.exchanges().items())
            <tr>
              <th scope="row" class="wrap"><a href="${page.link(exchange.id().exchangeUrl())}">${exchange.name()}</a>@template.amqp.badges(exchange.features())</th>
              <td>${exchange.vhost()}</td>
              <td>${exchange.type()}</td>
              <td class="numeric">${rate(exchange.rateIn())}</td>
              <td class="numeric">${rate(exchange.rateOut())}</td>
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
      @template.components.pager(page = page, list = model.exchanges())
    @endif
  </section>
`)
