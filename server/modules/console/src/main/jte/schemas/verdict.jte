<%-- The response to the form in check.jte, which shows it below its button. --%>
@import io.castellan.server.console.schemas.SchemaCheck
@param SchemaCheck model
<div class="stack">
  @template.schemas.reasons(
    compatible = model.compatible(),
    title = model.compatible() ? "Compatible." : "Incompatible.",
    meaning = "The registry would " + (model.compatible() ? "accept" : "refuse") + " this schema.",
    reasons = model.reasons())
  <h2>Changes from version ${model.latestVersion()}</h2>
  @template.schemas.diff(model.lines())
</div>
