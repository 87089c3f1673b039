@import io.castellan.server.console.amqp.NewMessage
@import io.castellan.server.console.client.AmqpName
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param NewMessage.Form model
!{String back = new AmqpName(model.vhost(), model.name()).exchangeUrl();}
@template.layout(page = page, title = "Publish a message", content = @`
  <header class="page-header">
    <div>
      <a class="breadcrumb" href="${page.link(back)}">${model.name()}</a>
      <h1>Publish a message</h1>
      <p class="muted wrap">To exchange ${model.name()} in vhost ${model.vhost()}</p>
    </div>
  </header>
  <section class="card padded narrow">
    @if(page.isReadOnly())<p>The console is read-only.</p>@endif
    @template.components.actionForm(page = page, action = "/amqp/exchanges/publish", content = @`
      <input type="hidden" name="vhost" value="${model.vhost()}">
      <input type="hidden" name="exchange" value="${model.name()}">
      <div class="columns">
        <label>Routing key <input name="routingKey" class="mono" value="${model.routingKey()}" autocomplete="off"></label>
        <label>Delivery mode <select name="persistent"><option value="true">Persistent</option><option value="false">Transient</option></select></label>
      </div>
      <label>Body <textarea name="body" class="mono" rows="8" spellcheck="false" autofocus></textarea></label>
      <label class="checkbox"><input type="checkbox" name="base64" value="true"> Decode the body from Base64</label>
      @template.amqp.tableField(label = "Headers", name = "headers", example = "attempt=1")
      <label>Properties <textarea name="properties" class="mono" rows="3" spellcheck="false" placeholder="content_type=application/json"></textarea>
        <small>One on each line, such as correlation_id, reply_to, priority or expiration.</small></label>
      <div class="actions"><button class="primary">Publish</button><a class="button" href="${page.link(back)}">Cancel</a></div>
    `)
  </section>
`)
