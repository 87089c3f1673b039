@import io.castellan.server.console.groups.GroupListPage
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param GroupListPage.Search input
@param GroupListPage model
@template.topics.topicPage(page = page, topic = input.topic(), content = @`
  @template.groups.table(page = page, input = input, model = model)
`)
