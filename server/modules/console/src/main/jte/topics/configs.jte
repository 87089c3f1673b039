@import io.castellan.server.ops.client.ConfigResource
@import io.castellan.server.console.topics.TopicConfigs
@import io.castellan.server.console.topics.TopicRoutes
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param TopicRoutes.TopicName input
@param TopicConfigs model
@template.topics.topicPage(page = page, topic = input.topic(), content = @`
  @template.components.configTable(page = page, resource = ConfigResource.topic(input.topic()), configs = model.configs())
`)
