@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import java.util.Objects
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.ops.schemas.SchemaLabels
@import io.castellan.server.console.schemas.SubjectList
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param SubjectList.Search input
@param SubjectList model
@template.layout(page = page, title = "Schemas", content = @`
  <header class="page-header">
    <div><h1>Schemas</h1><p class="muted">${count(model.subjects().total(), "subject")}</p></div>
  </header>
  @template.components.warnings(model.warnings())
  <section class="card">
    <form class="toolbar" role="search">
      <input type="search" name="search" value="${input.search()}" placeholder="Search subjects" aria-label="Search subjects">
      <button>Search</button>
    </form>
    @if(model.subjects().total() == 0)
      <div class="empty">
        @if(input.search() != null)
          <h2>No subject matches</h2>
          <p>No subject that you may see has “${input.search()}” in its name.</p>
        @else
          <h2>No subjects yet</h2>
          <p>A subject appears here when a producer registers its schema, if you may see it.</p>
        @endif
      </div>
    @else
      <div class="table-scroll" tabindex="0">
        <table>
          <thead>
          <tr><th scope="col">Subject</th><th scope="col">Type</th><th scope="col" class="numeric">Latest version</th><th scope="col" class="numeric">Schema id</th></tr>
          </thead>
          <tbody>
          @for(var subject : model.subjects().items())
            <tr>
              <th scope="row" class="wrap"><a href="${page.link(UrlBuilder.path("schemas", "subjects", subject.name()))}">${subject.name()}</a></th>
              <td>${subject.type() == null ? "–" : SchemaLabels.of(subject.type())}</td>
              <td class="numeric">${number(subject.version())}</td>
              <td class="numeric">${Objects.toString(subject.id(), "–")}</td>
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
      @template.components.pager(page = page, list = model.subjects())
    @endif
  </section>
`)
