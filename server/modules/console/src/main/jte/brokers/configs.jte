@import io.castellan.server.console.brokers.BrokerConfigEditor
@import io.castellan.server.console.brokers.BrokerRoutes
@import io.castellan.server.ops.client.ConfigResource
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param BrokerRoutes.BrokerId input
@param BrokerConfigEditor model
@template.brokers.brokerPage(page = page, id = input.id(), content = @`
  <p class="muted">A change here applies to this broker only, and overrides the <a href="${page.link("/brokers/configs")}">cluster-wide config</a>. Other keys change in the config file and need a restart.</p>
  @template.components.configTable(page = page, resource = ConfigResource.broker(input.id()), configs = model.configs())
`)
