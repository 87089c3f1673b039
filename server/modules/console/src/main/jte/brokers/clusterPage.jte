<%-- The heading and the tabs of the pages that concern all brokers. --%>
@import gg.jte.Content
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String title
@param Content content
@template.layout(page = page, title = title, content = @`
  <header class="page-header"><h1>Brokers</h1></header>
  <nav class="tabs" aria-label="Brokers">
    @template.components.tab(page = page, href = "/brokers", label = "Brokers")
    @template.components.tab(page = page, href = "/brokers/reassignments", label = "Reassignment")
    @template.components.tab(page = page, href = "/brokers/configs", label = "Cluster-wide config")
    @if(!page.hasZooKeeper())@template.components.tab(page = page, href = "/brokers/quorum", label = "Metadata quorum")@endif
  </nav>
  ${content}
`)
