@import io.castellan.server.console.brokers.WebConsoleBrokerConfigEditor
@import io.castellan.server.console.brokers.BrokerConsoleRoutes
@import io.castellan.server.console.client.ConfigResource
@import io.castellan.server.console.web.WebConsoleTemplateContext
@param WebConsoleTemplateContext page
@param BrokerConsoleRoutes.BrokerId input
@param WebConsoleBrokerConfigEditor model
@template.brokers.brokerPage(page = page, id = input.id(), content = @`
  <p class="muted">A change here applies to this broker only, and overrides the <a href="${page.link("/brokers/configs")}">cluster-wide config</a>. Other keys change in the config file and need a restart.</p>
  @template.components.configTable(page = page, resource = ConfigResource.broker(input.id()), configs = model.configs())
`)
