@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.groups.GroupListPage
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param GroupListPage.Search input
@param GroupListPage model
@template.layout(page = page, title = "Groups", content = @`
  <header class="page-header">
    <div><h1>Groups</h1><p class="muted" id="group-count">${count(model.groups().total(), "group")}</p></div>
  </header>
  @template.groups.table(page = page, input = input, model = model, alsoRefresh = "#group-count")
`)
