@import io.castellan.server.console.schemas.VersionComparison
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param VersionComparison.Selection input
@param VersionComparison model
@template.schemas.subjectPage(page = page, subject = input.subject(), content = @`
  @if(model.versions().size() < 2)
    <section class="card empty"><h2>Nothing to compare</h2><p>This subject has only one version.</p></section>
  @else
    <section class="card padded">
      <form class="form inline">
        @template.schemas.versionField(label = "From version", name = "from", versions = model.versions(), selected = model.from())
        @template.schemas.versionField(label = "To version", name = "to", versions = model.versions(), selected = model.to())
      </form>
      @if(model.problem() != null)
        <div class="alert warning"><strong>Compatibility was not checked.</strong> ${model.problem()}</div>
      @elseif(model.from() != model.to())
        @template.schemas.direction(name = "backward", reader = model.to(), writer = model.from(), reasons = model.backward())
        @template.schemas.direction(name = "forward", reader = model.from(), writer = model.to(), reasons = model.forward())
      @endif
      @template.schemas.diff(model.lines())
    </section>
  @endif
`)
