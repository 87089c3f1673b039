@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.schemas.SchemaDetails
@import io.castellan.server.ops.schemas.SchemaLabels
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param SchemaDetails model
@template.layout(page = page, title = "Schema " + model.id(), content = @`
  <link rel="stylesheet" href="${page.asset("schemas.css")}">
  <header class="page-header">
    <div><a class="breadcrumb" href="${page.link("/schemas")}">Schemas</a><h1>Schema ${model.id()}</h1></div>
  </header>
  @template.components.warnings(model.warnings())
  <section class="card padded">
    <dl class="properties">
      <dt>Type</dt><dd>${SchemaLabels.of(model.type())}</dd>
      <dt>Registered as</dt>
      <dd>
        @for(var usage : model.usages())
          <div><a href="${page.link(UrlBuilder.path("schemas", "subjects", usage.subject()) + "?version=" + usage.version())}">${usage.subject()}, version ${usage.version()}</a></div>
        @else
          <span class="muted">No live version that you may see</span>
        @endfor
      </dd>
      @template.schemas.references(page = page, references = model.references())
    </dl>
    <pre class="schema" tabindex="0"><code>${model.schema()}</code></pre>
  </section>
`)
