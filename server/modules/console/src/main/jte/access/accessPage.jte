<%-- The heading and the tabs that all access control pages share. --%>
@import gg.jte.Content
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String title
@param Content content
@template.layout(page = page, title = title, content = @`
  <header class="page-header"><h1>Access control</h1></header>
  <nav class="tabs" aria-label="Access control">
    @template.components.tab(page = page, href = "/access", label = "ACLs")
    @template.components.tab(page = page, href = "/access/users", label = "SCRAM users")
    @template.components.tab(page = page, href = "/access/quotas", label = "Quotas")
  </nav>
  ${content}
`)
