<%-- The confirmation as a whole page, for a browser without JavaScript. --%>
@import java.util.List
@import java.util.Map
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param String description
@param String consequences
@param Map<String, List<String>> fields
@template.layout(page = page, title = "Confirm", content = @`
  @template.components.confirmDialog(page = page, description = description, consequences = consequences, fields = fields)
`)
