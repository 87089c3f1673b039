<%-- The response to the form in check.jte, which shows it below its button. Without JavaScript it is a page. --%>
@import gg.jte.Content
@import io.castellan.server.console.schemas.SchemaCheck
@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.ops.ApiJson
@import io.castellan.server.ops.UrlBuilder
@param TemplateContext page
@param SchemaCheck.Proposal input
@param SchemaCheck model
!{Content verdict = @`
  <div class="stack">
    @template.schemas.reasons(
      compatible = model.compatible(),
      title = model.compatible() ? "Compatible." : "Incompatible.",
      meaning = "The registry would " + (model.compatible() ? "accept" : "refuse") + " this schema.",
      reasons = model.reasons())
    <h2>Changes from version ${model.latestVersion()}</h2>
    @template.schemas.diff(model.lines())
    @if(model.compatible())
      <%-- This form has the text that was checked, whatever the field above has by now. --%>
      @template.components.actionForm(page = page, action = UrlBuilder.path("schemas", "subjects", input.subject(), "versions"), content = @`
        <input type="hidden" name="schema" value="${input.schema()}">
        @if(input.type() != null)<input type="hidden" name="type" value="${input.type().name()}">@endif
        <input type="hidden" name="references" value="${ApiJson.write(input.references())}">
        <input type="hidden" name="latestVersion" value="${model.latestVersion()}">
        <div class="actions"><button class="primary">Register</button><span class="muted">Producers that use the latest version will pick it up.</span></div>
      `)
    @endif
  </div>
`;}
@if(page.isPartial())
  ${verdict}
@else
  @template.schemas.subjectPage(page = page, subject = input.subject(), content = @`<section class="card padded">${verdict}</section>`)
@endif
