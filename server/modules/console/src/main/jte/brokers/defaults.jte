@import io.castellan.server.console.brokers.BrokerConfigEditor
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param BrokerConfigEditor model
@template.brokers.clusterPage(page = page, title = "Cluster-wide config", content = @`
  @if(model.configs().isEmpty())
    <section class="card empty">
      <h2>No cluster-wide config</h2>
      <p>A key set here applies to all brokers without a restart, and overrides their config files.</p>
    </section>
  @else
    @template.components.configTable(page = page, resource = BrokerConfigEditor.DEFAULTS, configs = model.configs())
  @endif
  @if(!page.isReadOnly())
    <section class="card padded">
      <h2>Set a key for all brokers</h2>
      @template.components.actionForm(page = page, action = "/brokers/configs", method = "PUT", cssClass = "form inline", content = @`
        <label>Key <input name="key" size="32" placeholder="log.retention.ms" autocomplete="off" required></label>
        <label>Value <input name="value" autocomplete="off"></label>
        <button class="primary">Set</button>
      `)
    </section>
  @endif
`)
