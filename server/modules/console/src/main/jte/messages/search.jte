@import io.castellan.server.console.messages.MessageBrowserPage
@import io.castellan.server.console.messages.MessageBrowserQuery
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param MessageBrowserQuery input
@param MessageBrowserPage.Outcome model
@if(model.page() != null)
  @template.messages.list(page = page, input = input, model = model.page())
@else
  @template.topics.topicPage(page = page, topic = input.topic(), content = @`
    <link rel="stylesheet" href="${page.asset("messages.css")}">
    @template.messages.selection(page = page, path = page.path(), input = input, partitions = model.partitions())
    <div class="alert error" role="alert">${model.error()}</div>
  `)
@endif
