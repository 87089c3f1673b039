@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.messages.ProduceForm
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ProduceForm model
!{String path = UrlBuilder.path("topics", model.topic(), "messages");}
@template.topics.topicPage(page = page, topic = model.topic(), content = @`
  <link rel="stylesheet" href="${page.asset("messages.css")}">
  <section class="card padded narrow">
    <h2>Produce a message</h2>
    @if(page.isReadOnly())<p class="muted">The console is read-only.</p>@endif
    @template.components.actionForm(page = page, action = path, content = @`
      <div class="message-input">
        <label>Key <input name="key" class="mono" autocomplete="off" placeholder="null" value="${model.key().text()}"></label>
        @template.messages.encoding(name = "keyEncoding", label = "Key format", selected = model.key().encoding(), withSchema = page.hasRegistry())
        @template.messages.schemaFields(label = "Key", name = "key", topic = model.topic(), field = model.key())
      </div>
      <div class="message-input">
        <label>Value <textarea name="value" class="mono" rows="8" spellcheck="false" autofocus>${model.value().text()}</textarea></label>
        @template.messages.encoding(name = "valueEncoding", label = "Value format", selected = model.value().encoding(), withSchema = page.hasRegistry())
        @template.messages.schemaFields(label = "Value", name = "value", topic = model.topic(), field = model.value())
      </div>
      <label class="checkbox"><input type="checkbox" name="tombstone" value="true" checked="${model.tombstone()}"> Send a tombstone (a null value)</label>
      <div class="message-input">
        <label>Headers <textarea name="headers" class="mono" rows="3" spellcheck="false" placeholder="name=value">${model.headers()}</textarea><small>One on each line.</small></label>
        @template.messages.encoding(name = "headerEncoding", label = "Header format", selected = model.headerEncoding(), withSchema = false)
      </div>
      <label>Partition
        <input name="partition" type="number" min="0" max="${model.partitions() - 1}" placeholder="Automatic" value="${model.partition()}">
        <small>From 0 to ${model.partitions() - 1}. Leave it empty to choose by the key, as the Java producer does.</small>
      </label>
      <div class="actions"><button class="primary">Produce</button><a class="button" href="${page.link(path)}">Cancel</a></div>
    `)
  </section>
`)
