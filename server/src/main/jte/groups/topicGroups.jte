@import io.castellan.server.console.groups.GroupList
@import io.castellan.server.console.web.ConsoleTemplateContext
@param ConsoleTemplateContext page
@param GroupList.Search input
@param GroupList model
@template.topics.topicPage(page = page, topic = input.topic(), content = @`
  @template.groups.table(page = page, input = input, model = model)
`)
