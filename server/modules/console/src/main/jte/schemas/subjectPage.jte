<%-- The heading and the tabs that all pages of one subject share. --%>
@import gg.jte.Content
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String subject
@param Content content
!{String path = UrlBuilder.path("schemas", "subjects", subject);}
@template.layout(page = page, title = subject, content = @`
  <link rel="stylesheet" href="${page.asset("schemas.css")}">
  <header class="page-header">
    <div><a class="breadcrumb" href="${page.link("/schemas")}">Schemas</a><h1>${subject}</h1></div>
  </header>
  <nav class="tabs" aria-label="Subject">
    @template.components.tab(page = page, href = path, label = "Schema")
    @template.components.tab(page = page, href = path + "/diff", label = "Compare versions")
    @template.components.tab(page = page, href = path + "/check", label = page.isReadOnly() ? "Check a change" : "New version")
  </nav>
  ${content}
`)
