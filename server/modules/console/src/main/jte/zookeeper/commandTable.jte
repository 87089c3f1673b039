<%-- A searchable table of rows from a four-letter word, or the reason why there are none. --%>
@import gg.jte.Content
@import io.castellan.server.console.web.ListPage
@import io.castellan.server.console.web.TemplateContext
@import static io.castellan.server.text.NumberAndTimeFormatter.*
@param TemplateContext page
@param String noun
@param String command
@param boolean disabled
@param String search
@param ListPage<?> rows
@param Content content
<section class="card">
  @if(disabled)
    <div class="empty">
      <h2>The command ${command} is not enabled</h2>
      <p>The ${noun} come from this four-letter word. Add <code>${command}</code> to <code>4lw.commands.whitelist</code> in zoo.cfg, and restart the servers one at a time.</p>
    </div>
  @else
    <form class="toolbar" role="search">
      <h2>${number(rows.total())} <small>${search == null ? "in total" : "matching"}</small></h2>
      <input type="search" name="search" value="${search}" placeholder="Search ${noun}" aria-label="Search ${noun}">
      <button>Search</button>
    </form>
    @if(rows.total() == 0)
      <div class="empty"><h2>No ${noun}</h2>@if(search != null)<p>None has “${search}” in its path, session id or address.</p>@endif</div>
    @else
      <div class="table-scroll" tabindex="0"><table>${content}</table></div>
      @template.components.pager(page = page, list = rows)
    @endif
  @endif
</section>
