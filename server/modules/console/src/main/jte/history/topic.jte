@import io.castellan.server.console.history.HistoryRoutes
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param HistoryRoutes.TopicPage model
@template.topics.topicPage(page = page, topic = model.topic(), content = @`
  @template.components.chartPanel(page = page, content = @`
    @template.components.chart(page = page, title = "Records in", metric = "records_in", topic = model.topic())
    @template.components.chart(page = page, title = "Consume rate by group", metric = "records_out", topic = model.topic())
    @template.components.chart(page = page, title = "Bytes in (estimated)", metric = "bytes_in", topic = model.topic())
    @template.components.chart(page = page, title = "Bytes out to groups (estimated)", metric = "bytes_out", topic = model.topic())
    @template.components.chart(page = page, title = "Size of one replica on disk", metric = "size", topic = model.topic())
    @template.components.chart(page = page, title = "Lag by group", metric = "lag", topic = model.topic())
  `)
`)
