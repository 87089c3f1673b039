@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.web.ListPage
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ListPage<?> list
@param String parameter = "page"
@param String label = "Pages"
@if(list.pageCount() > 1)
  !{int first = (list.page() - 1) * list.pageSize() + 1;}
  <nav class="pager" aria-label="${label}">
    <span class="muted">${number(first)} to ${number(first + list.items().size() - 1)} of ${number(list.total())}</span>
    @if(list.page() > 1)<a class="button" rel="prev" href="${page.link(page.urlWith(parameter, list.page() - 1))}">Previous</a>@endif
    @if(list.page() < list.pageCount())<a class="button" rel="next" href="${page.link(page.urlWith(parameter, list.page() + 1))}">Next</a>@endif
  </nav>
@endif
