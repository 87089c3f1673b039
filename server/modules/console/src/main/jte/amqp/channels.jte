@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.ConnectionPageRoutes
@import io.castellan.server.console.amqp.ListQuery
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ListQuery input
@param ConnectionPageRoutes.Channels model
@template.amqp.connectionsPage(page = page, title = "Channels", total = count(model.channels().total(), "channel"), content = @`
  @template.amqp.search(noun = "addresses", search = input.search(), vhosts = model.vhosts(), vhost = input.vhost())
  @template.components.live(page = page, content = @`@template.amqp.channelTable(page = page, channels = model.channels(), withConnection = true)`)
`)
