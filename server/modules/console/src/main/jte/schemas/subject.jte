@import io.castellan.server.ops.schemas.SchemaLabels
@import io.castellan.server.console.schemas.SubjectDetails
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param SubjectDetails model
@template.schemas.subjectPage(page = page, subject = model.subject(), content = @`
  <section class="card padded">
    <form class="form inline">@template.schemas.versionField(label = "Version", name = "version", versions = model.versions(), selected = model.version())</form>
    <dl class="properties">
      <dt>Type</dt><dd>${SchemaLabels.of(model.type())}</dd>
      <dt>Schema id</dt><dd><a href="${page.link("/schemas/ids/" + model.id())}">${model.id()}</a></dd>
      @if(model.compatibility() != null)<dt>Compatibility</dt><dd>${model.compatibility()}</dd>@endif
      @template.schemas.references(page = page, references = model.references())
    </dl>
    <pre class="schema" tabindex="0"><code>${model.schema()}</code></pre>
  </section>
`)
