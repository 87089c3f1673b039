@import static io.castellan.server.console.common.DisplayFormat.*
@import io.castellan.server.console.groups.GroupList
@import io.castellan.server.console.web.ConsoleTemplateContext
@param ConsoleTemplateContext page
@param GroupList.Search input
@param GroupList model
@template.layout(page = page, title = "Groups", content = @`
  <header class="page-header">
    <div><h1>Groups</h1><p class="muted">${count(model.groups().total(), "group")}</p></div>
  </header>
  @template.groups.table(page = page, input = input, model = model)
`)
