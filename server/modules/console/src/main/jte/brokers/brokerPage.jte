<%-- The heading and the tabs that all pages of one broker share. --%>
@import gg.jte.Content
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param int id
@param Content content
@template.layout(page = page, title = "Broker " + id, content = @`
  <header class="page-header">
    <div><a class="breadcrumb" href="${page.link("/brokers")}">Brokers</a><h1>Broker ${id}</h1></div>
    @if(!page.isReadOnly())<a class="button" href="${page.link(UrlBuilder.withParameter("/brokers/reassignments/plan", "drain", id))}">Propose a plan to drain it</a>@endif
  </header>
  <nav class="tabs" aria-label="Broker">
    @template.components.tab(page = page, href = UrlBuilder.path("brokers", id), label = "Log directories")
    @template.components.tab(page = page, href = UrlBuilder.path("brokers", id, "clients"), label = "Clients")
    @template.components.tab(page = page, href = UrlBuilder.path("brokers", id, "configs"), label = "Config")
  </nav>
  ${content}
`)
