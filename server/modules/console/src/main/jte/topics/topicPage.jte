<%-- The heading and the tabs that all pages of one topic share. --%>
@import gg.jte.Content
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.ops.topics.InternalTopics
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String topic
@param Content content
@template.layout(page = page, title = topic, content = @`
  <header class="page-header">
    <div><a class="breadcrumb" href="${page.link("/topics")}">Topics</a><h1>${topic}</h1></div>
    @if(InternalTopics.contains(page.servers(), topic))
      <span class="badge">Internal</span>
    @else
      @template.components.actionForm(page = page, action = UrlBuilder.path("topics", topic), method = "DELETE", cssClass = "form inline", content = @`
        <button class="danger">Delete topic</button>
      `)
    @endif
  </header>
  <nav class="tabs" aria-label="Topic">
    @template.components.tab(page = page, href = UrlBuilder.path("topics", topic), label = "Partitions")
    @template.components.tab(page = page, href = UrlBuilder.path("topics", topic, "messages"), label = "Messages", withSubpages = true)
    @template.components.tab(page = page, href = UrlBuilder.path("topics", topic, "groups"), label = "Groups")
    @template.components.tab(page = page, href = UrlBuilder.path("topics", topic, "history"), label = "History")
    @template.components.tab(page = page, href = UrlBuilder.path("topics", topic, "configs"), label = "Config")
  </nav>
  ${content}
`)
