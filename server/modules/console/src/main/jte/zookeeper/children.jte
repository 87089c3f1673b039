@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.console.zookeeper.ZnodeDetails
@import io.castellan.server.console.zookeeper.ZnodePage
@param TemplateContext page
@param ZnodeDetails.Selection input
@param ZnodeDetails znode
<section class="card" aria-label="Children">
  <form class="toolbar" role="search" action="${page.link("/zookeeper")}">
    <h2>Children <small>${number(znode.stat().numChildren())}</small></h2>
    <input type="hidden" name="path" value="${znode.path()}">
    @if(input.descending())<input type="hidden" name="descending" value="true">@endif
    <input type="search" name="search" value="${input.search()}" placeholder="Filter by name" aria-label="Filter children by name">
    <button>Filter</button>
  </form>
  @if(znode.children() == null)
    <p class="muted znode-body">The children are not listed.</p>
  @elseif(znode.children().total() == 0)
    <div class="empty"><h2>No child matches</h2><p>No child has “${input.search()}” in its name.</p></div>
  @else
    <div class="table-scroll" tabindex="0">
      <table>
        <thead>
        <tr>
          <th scope="col" aria-sort="${input.descending() ? "descending" : "ascending"}"><a href="${page.link(page.urlWith("descending", input.descending() ? null : "true"))}">Name</a></th>
          <th scope="col" class="numeric">Children</th><th scope="col" class="numeric">Data</th><th scope="col">Modified</th>
        </tr>
        </thead>
        <tbody>
        @for(var child : znode.children().items())
          <tr>
            <th scope="row" class="wrap">
              <a href="${page.link(ZnodePage.url(child.path()))}">${child.name()}</a>
              @if(child.stat() == null)<span class="badge">No access</span>
              @elseif(child.stat().ephemeralOwner() != null)<span class="badge accent">Ephemeral</span>@endif
            </th>
            <td class="numeric">${number(child.stat() == null ? null : child.stat().numChildren())}</td>
            <td class="numeric">${bytes(child.stat() == null ? null : Long.valueOf(child.stat().dataLength()))}</td>
            <td class="muted">@template.components.time(epochMs = child.stat() == null || child.stat().mtimeMs() == 0 ? null : child.stat().mtimeMs())</td>
          </tr>
        @endfor
        </tbody>
      </table>
    </div>
    @template.components.pager(page = page, list = znode.children())
  @endif
</section>
