@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.QueueList
@import io.castellan.server.console.amqp.QueueList.SortKey
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param QueueList.Search input
@param QueueList model
@template.layout(page = page, title = "Queues", content = @`
  <header class="page-header">
    <div><h1>Queues</h1><p class="muted">${count(model.queues().total(), "queue")}</p></div>
    @if(!page.isReadOnly())<a class="button primary" href="${page.link(UrlBuilder.withParameter("/amqp/queues/new", "vhost", input.vhost()))}">Create queue</a>@endif
  </header>
  <section class="card">
    @template.amqp.search(noun = "queues", search = input.search(), vhosts = model.vhosts(), vhost = input.vhost(), sort = input.sort())
    @template.components.live(page = page, content = @`
      @if(model.queues().total() == 0)
        <div class="empty">
          <h2>${input.search() == null ? "No queues yet" : "No queue matches"}</h2>
          <p>Queues appear here once they are declared in a vhost that you may see.</p>
        </div>
      @else
        <div>
          <div class="table-scroll" tabindex="0">
            <table>
              <thead>
              <tr>
                @template.components.sortHeader(page = page, label = "Name", key = SortKey.NAME, active = input.sort() == null || input.sort() == SortKey.NAME, ascending = true)
                <th scope="col">Vhost</th><th scope="col">Type</th><th scope="col">State</th>
                @template.components.sortHeader(page = page, label = "Ready", key = SortKey.READY, active = input.sort() == SortKey.READY, numeric = true)
                @template.components.sortHeader(page = page, label = "Unacked", key = SortKey.UNACKNOWLEDGED, active = input.sort() == SortKey.UNACKNOWLEDGED, numeric = true)
                @template.components.sortHeader(page = page, label = "Consumers", key = SortKey.CONSUMERS, active = input.sort() == SortKey.CONSUMERS, numeric = true)
                <th scope="col" class="numeric">In</th><th scope="col" class="numeric">Out</th>
              </tr>
              </thead>
              <tbody>
              @for(var queue : model.queues().items())
                <tr>
                  <th scope="row" class="wrap"><a href="${page.link(queue.id().queueUrl())}">${queue.name()}</a>@template.amqp.badges(queue.features())</th>
                  <td>${queue.vhost()}</td>
                  <td>${queue.type()}</td>
                  <td>@template.amqp.state(queue.state())</td>
                  <td class="numeric">${number(queue.ready())}</td>
                  <td class="numeric">${number(queue.unacknowledged())}</td>
                  <td class="numeric">${number(queue.consumers())}</td>
                  <td class="numeric">${rate(queue.publishRate())}</td>
                  <td class="numeric">${rate(queue.deliverRate())}</td>
                </tr>
              @endfor
              </tbody>
            </table>
          </div>
          @template.components.pager(page = page, list = model.queues())
        </div>
      @endif
    `)
  </section>
`)
