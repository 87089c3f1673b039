@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.topics.TopicListPage
@import io.castellan.server.console.topics.TopicListPage.SortKey
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param TopicListPage.Search input
@param TopicListPage model
@template.layout(page = page, title = "Topics", content = @`
  <header class="page-header">
    <div><h1>Topics</h1><p class="muted">${count(model.topics().total(), "topic")}</p></div>
    @if(!page.isReadOnly())<a class="button primary" href="${page.link("/new-topic")}">Create topic</a>@endif
  </header>
  @template.components.warnings(model.warnings())
  <section class="card">
    <form class="toolbar" role="search">
      <input type="search" name="search" value="${input.search()}" placeholder="Search topics" aria-label="Search topics">
      <button>Search</button>
      <label class="checkbox"><input type="checkbox" name="internal" value="true" checked="${input.internal()}" data-submit-on-change> Show internal topics</label>
    </form>
    @if(model.topics().total() == 0)
      <div class="empty">
        @if(input.search() != null)
          <h2>No topic matches</h2>
          <p>No topic that you may describe has “${input.search()}” in its name.</p>
        @else
          <h2>No topics yet</h2>
          <p>Topics appear here once they are created, if your ACLs let you describe them.</p>
        @endif
      </div>
    @else
      <div class="table-scroll" tabindex="0">
        <table>
          <thead>
          <tr>
            @template.components.sortHeader(page = page, label = "Name", key = SortKey.NAME, active = input.sort() == null || input.sort() == SortKey.NAME, ascending = true)
            @template.components.sortHeader(page = page, label = "Replication", key = SortKey.HEALTH, active = input.sort() == SortKey.HEALTH)
            @template.components.sortHeader(page = page, label = "Partitions", key = SortKey.PARTITIONS, active = input.sort() == SortKey.PARTITIONS, numeric = true)
            <th scope="col" class="numeric">Replicas</th>
            <th scope="col" class="numeric" title="Counted by offsets. Compaction and transactions leave fewer records.">Records (at most)</th>
            @template.components.sortHeader(page = page, label = "Size on disk", key = SortKey.SIZE, active = input.sort() == SortKey.SIZE, numeric = true)
          </tr>
          </thead>
          <tbody>
          @for(var topic : model.topics().items())
            <tr>
              <th scope="row" class="wrap"><a href="${page.link(UrlBuilder.path("topics", topic.name()))}">${topic.name()}</a>@if(topic.internal()) <span class="badge">Internal</span>@endif</th>
              <td>@template.components.partitionHealth(topic.health())</td>
              <td class="numeric">${number(topic.partitions())}</td>
              <td class="numeric">${topic.replicationFactor()}</td>
              <td class="numeric">${number(topic.records())}</td>
              <td class="numeric">${bytes(topic.sizeBytes())}</td>
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
      @template.components.pager(page = page, list = model.topics())
    @endif
  </section>
`)
