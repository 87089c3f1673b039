<%-- The search form and the table of a list of groups. --%>
@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import java.util.Locale
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.groups.GroupListPage
@import io.castellan.server.console.groups.GroupListPage.SortKey
@import io.castellan.server.console.groups.GroupUrlParameters
@import io.castellan.server.ops.groups.GroupType
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param GroupListPage.Search input
@param GroupListPage model
@param String alsoRefresh = null
<section class="card">
  <form class="toolbar" role="search">
    <input type="search" name="search" value="${input.search()}" placeholder="Search groups" aria-label="Search groups">
    <select name="type" aria-label="Group type" data-submit-on-change>
      <option value="">All types</option>
      @for(GroupType type : GroupType.values())
        @if(type != GroupType.ZOOKEEPER || page.hasZooKeeper())
          <option value="${type.name().toLowerCase(Locale.ROOT)}" selected="${type == input.type()}">${type.label()}</option>
        @endif
      @endfor
    </select>
    @if(input.sort() != null)<input type="hidden" name="sort" value="${input.sort().name().toLowerCase(Locale.ROOT)}">@endif
    <button>Search</button>
  </form>
  <%-- The form stays outside, so that a refresh keeps what the user has typed. --%>
  @template.components.live(page = page, cssClass = "card-body", alsoRefresh = alsoRefresh, content = @`
    @template.components.warnings(model.warnings())
    @if(model.groups().total() == 0)
      <div class="empty">
        @if(input.search() != null || input.type() != null)
          <h2>No group matches</h2>
          <p>No group that you may describe matches this search. <a href="${page.link(page.path())}">Show all groups</a></p>
        @elseif(input.topic() != null)
          <h2>No group consumes this topic</h2>
          <p>A group appears here once it is assigned one of the partitions or commits an offset, if your ACLs let you describe it.</p>
        @else
          <h2>No groups yet</h2>
          <p>A group appears here once a consumer joins it or commits an offset, if your ACLs let you describe it.</p>
        @endif
      </div>
    @else
      <div class="table-scroll" tabindex="0">
        <table>
          <thead>
          <tr>
            @template.components.sortHeader(page = page, label = "Group", key = SortKey.NAME, active = input.sort() == null || input.sort() == SortKey.NAME, ascending = true)
            <th scope="col">Type</th>
            @template.components.sortHeader(page = page, label = "State", key = SortKey.STATE, active = input.sort() == SortKey.STATE, ascending = true)
            @template.components.sortHeader(page = page, label = "Members", key = SortKey.MEMBERS, active = input.sort() == SortKey.MEMBERS, numeric = true)
            <th scope="col" class="numeric">Topics</th>
            <th scope="col" class="numeric">Consume rate</th>
            @template.components.sortHeader(page = page, label = input.topic() == null ? "Lag" : "Lag in this topic", key = SortKey.LAG, active = input.sort() == SortKey.LAG, numeric = true)
          </tr>
          </thead>
          <tbody>
          @for(var group : model.groups().items())
            <tr>
              !{var address = GroupUrlParameters.of(group.id(), group.type());}
              <th scope="row" class="wrap"><a href="${page.link(UrlBuilder.withParameter(address.url(), "topic", input.topic()))}">${address.displayName()}</a></th>
              <td>${group.type().label()}@if(group.type() == GroupType.OTHER) <span class="muted">${group.protocolType()}</span>@endif</td>
              <td>@template.groups.state(group.state())</td>
              <td class="numeric">${number(group.members())}</td>
              <td class="numeric">${number(group.topics())}</td>
              <td class="numeric">${rate(group.consumeRate())}</td>
              <td class="numeric">${number(group.lag())}</td>
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
      @template.components.pager(page = page, list = model.groups())
    @endif
  `)
</section>
