<%-- The heading and the tabs that the pages of one queue share. --%>
@import gg.jte.Content
@import io.castellan.server.console.amqp.QueueSummary
@import io.castellan.server.console.client.AmqpName
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param QueueSummary queue
@param Content content
!{var id = queue.id();}
@template.layout(page = page, title = queue.name(), content = @`
  <header class="page-header">
    <div>
      <a class="breadcrumb" href="${page.link("/amqp/queues")}">Queues</a>
      <h1>${queue.name()}</h1>
      <p class="muted wrap">A ${queue.type()} queue in vhost ${queue.vhost()}@template.amqp.badges(queue.features())</p>
    </div>
    @if(!page.isReadOnly())
      <div class="actions">
        <a class="button" href="${page.link(UrlBuilder.withParameter(AmqpName.ofExchange(queue.vhost(), "").url("/amqp/exchanges/publish"), "routingKey", queue.name()))}">Publish a message</a>
        @if(!queue.isStream())
          @template.components.actionForm(page = page, action = id.url("/amqp/queues/messages"), method = "DELETE", cssClass = "form inline", content = @`<button class="danger">Purge</button>`)
        @endif
        @template.components.actionForm(page = page, action = id.url("/amqp/queues"), method = "DELETE", cssClass = "form inline", content = @`<button class="danger">Delete queue</button>`)
      </div>
    @endif
  </header>
  <nav class="tabs" aria-label="Queue">
    @template.components.tab(page = page, href = id.queueUrl(), label = "Details")
    @template.components.tab(page = page, href = id.url("/amqp/queues/messages"), label = "Messages")
  </nav>
  ${content}
`)
