@import static io.castellan.server.console.common.DisplayFormat.*
@import io.castellan.server.console.common.ListPage
@import io.castellan.server.console.web.PageContext
@param PageContext page
@param ListPage<?> list
@if(list.pageCount() > 1)
  !{int first = (list.page() - 1) * list.pageSize() + 1;}
  <nav class="pager" aria-label="Pages">
    <span class="muted">${number(first)} to ${number(first + list.items().size() - 1)} of ${number(list.total())}</span>
    @if(list.page() > 1)<a class="button" rel="prev" href="${page.urlWith("page", list.page() - 1)}">Previous</a>@endif
    @if(list.page() < list.pageCount())<a class="button" rel="next" href="${page.urlWith("page", list.page() + 1)}">Next</a>@endif
  </nav>
@endif
