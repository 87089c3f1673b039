@import io.castellan.server.failure.OperationException
@import io.castellan.server.console.web.HttpFailure
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param OperationException failure
!{int status = HttpFailure.statusOf(failure);}
!{String title = switch (status) {
  case 401 -> "Not logged in";
  case 403 -> "Not allowed";
  case 404 -> "Not found";
  case 501 -> "Not supported";
  case 502, 503 -> "A server did not respond";
  case 500 -> "Something went wrong";
  default -> "That did not work";
};}
@template.layout(page = page, title = title, content = @`
  <section class="card empty">
    <h1>${title}</h1>
    <p role="alert">${failure.getMessage()}</p>
    <div class="actions">
      @if(status >= 500)<a class="button primary" href="${page.link(page.url())}">Try again</a>@endif
      <a class="button" href="${page.link("/")}">Go to the overview</a>
    </div>
  </section>
`)
