<%-- The bindings of a queue or an exchange, and a form for a new one, which the caller gives its two ends. --%>
@import gg.jte.Content
@import io.castellan.server.console.amqp.Binding
@import io.castellan.server.console.web.ListPage
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ListPage<Binding> bindings
@param String exchange = null
@param Content form
<section class="card">
  <div class="toolbar"><h2>Bindings</h2>@if(bindings.total() == 0)<span class="muted">${exchange == null ? "Only from the default exchange" : "None"}</span>@endif</div>
  @if(bindings.total() > 0)
    <div class="table-scroll" tabindex="0">
      <table>
        <thead><tr><th scope="col">From exchange</th><th scope="col">To</th><th scope="col">Routing key</th><th scope="col">Arguments</th><th scope="col"><span class="visually-hidden">Actions</span></th></tr></thead>
        <tbody>
        @for(var binding : bindings.items())
          <tr>
            <th scope="row" class="wrap"><a href="${page.link(binding.url(true))}">${binding.source()}</a></th>
            <td class="wrap"><a href="${page.link(binding.url(false))}">${binding.destination()}</a>@if(binding.destinationType() == Binding.Target.EXCHANGE) <span class="badge">Exchange</span>@endif</td>
            <td class="mono wrap">${binding.routingKey()}</td>
            <td class="wrap">@template.amqp.fieldTable(binding.arguments())</td>
            <td class="row-actions">
              @template.components.actionForm(page = page, action = "/amqp/bindings", method = "DELETE", cssClass = "form inline", content = @`
                <input type="hidden" name="vhost" value="${binding.vhost()}">
                <input type="hidden" name="source" value="${binding.source()}">
                <input type="hidden" name="destinationType" value="${binding.destinationType()}">
                <input type="hidden" name="destination" value="${binding.destination()}">
                <input type="hidden" name="key" value="${binding.key()}">
                <input type="hidden" name="showSource" value="${String.valueOf(binding.source().equals(exchange))}">
                <button class="small danger">Unbind</button>
              `)
            </td>
          </tr>
        @endfor
        </tbody>
      </table>
    </div>
    @template.components.pager(page = page, list = bindings, parameter = "bindingPage", label = "Pages of bindings")
  @endif
  @if(!page.isReadOnly())
    <details class="card-footer">
      <summary>Add a binding</summary>
      @template.components.actionForm(page = page, action = "/amqp/bindings", content = @`
        <div class="columns">
          ${form}
          <label>Routing key <input name="routingKey" class="mono" autocomplete="off"></label>
        </div>
        @template.amqp.tableField(label = "Arguments", name = "arguments", example = "x-match=all")
        <div class="actions"><button class="primary">Bind</button></div>
      `)
    </details>
  @endif
</section>
