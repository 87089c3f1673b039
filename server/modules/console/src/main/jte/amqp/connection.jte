@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.ConnectionPageRoutes
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ConnectionPageRoutes.Details model
!{var connection = model.connection();}
@template.layout(page = page, title = connection.name(), content = @`
  <header class="page-header">
    <div><a class="breadcrumb" href="${page.link("/amqp/connections")}">Connections</a><h1>${connection.name()}</h1></div>
    @template.components.actionForm(page = page, action = UrlBuilder.withParameter("/amqp/connections", "name", connection.name()), method = "DELETE", cssClass = "form inline", content = @`<button class="danger">Close connection</button>`)
  </header>
  @template.components.live(page = page, content = @`
    <section class="card padded">
      <dl class="properties">
        <dt>State</dt><dd>@template.amqp.state(connection.state())</dd>
        @if(!connection.label().isEmpty())<dt>Client's name for it</dt><dd>${connection.label()}</dd>@endif
        <dt>Protocol</dt><dd>${connection.protocol()}</dd>
        @if(!connection.clientId().isEmpty())<dt>Client id</dt><dd class="wrap">${connection.clientId()}</dd>@endif
        @if(!connection.client().isEmpty())<dt>Client</dt><dd>${connection.client()}</dd>@endif
        <dt>User</dt><dd>${connection.user()}</dd>
        <dt>Vhost</dt><dd>${connection.vhost()}</dd>
        <dt>Node</dt><dd>${connection.node()}</dd>
        <dt>TLS</dt><dd>${connection.tls() ? "Yes" : "No"}</dd>
        <dt>Heartbeat</dt><dd>${Long.valueOf(0).equals(connection.heartbeatSeconds()) ? "Off" : number(connection.heartbeatSeconds()) + " s"}</dd>
        <dt>Connected</dt><dd>@template.components.time(connection.connectedAtMs())</dd>
      </dl>
    </section>
    @if(!connection.protocol().contains("MQTT"))
      <section class="card">@template.amqp.channelTable(page = page, channels = model.channels(), withConnection = false)</section>
    @endif
  `)
`)
