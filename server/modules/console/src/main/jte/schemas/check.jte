@import io.castellan.server.ops.schemas.SchemaLabels
@import io.castellan.server.console.schemas.SubjectDetails
@import io.castellan.server.ops.ApiJson
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param SubjectDetails model
@template.schemas.subjectPage(page = page, subject = model.subject(), content = @`
  <section class="card padded">
    <p class="muted">Edit the schema to see whether the registry would accept it@if(model.compatibility() != null) under ${model.compatibility()} compatibility@endif. ${page.isReadOnly() ? "Nothing is registered." : "You can register it after the check."}</p>
    @template.components.actionForm(page = page, action = page.path(), allowedIfReadOnly = true, target = "#verdict", content = @`
      <input type="hidden" name="type" value="${model.type().name()}">
      <label>New schema (${SchemaLabels.of(model.type())}) <textarea name="schema" class="mono" rows="14" spellcheck="false" data-clears="#verdict" required>${model.schema()}</textarea></label>
      <details open="${!model.references().isEmpty()}">
        <summary>References</summary>
        <label><textarea name="references" class="mono" rows="2" spellcheck="false" data-clears="#verdict" aria-label="References">${ApiJson.write(model.references())}</textarea><small>A JSON list of objects with name, subject and version.</small></label>
      </details>
      <div class="actions"><button class="primary">Check</button></div>
    `)
    <div id="verdict" aria-live="polite"></div>
  </section>
`)
