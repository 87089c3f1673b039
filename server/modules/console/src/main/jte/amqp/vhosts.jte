@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.AdminRoutes
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param AdminRoutes.Search input
@param AdminRoutes.Vhosts model
@template.amqp.adminPage(page = page, title = "Vhosts", content = @`
  <section class="card">
    @template.amqp.search(noun = "vhosts", search = input.search())
    @if(model.vhosts().total() == 0)
      <div class="empty"><h2>No vhost matches</h2><p>Without the tag monitoring or administrator, you see those in which you have permissions.</p></div>
    @else
      <div class="table-scroll" tabindex="0">
        <table>
          <thead><tr><th scope="col">Vhost</th><th scope="col">Description</th><th scope="col" class="numeric">Ready</th><th scope="col" class="numeric">Unacked</th><th scope="col"><span class="visually-hidden">Actions</span></th></tr></thead>
          <tbody>
          @for(var vhost : model.vhosts().items())
            <tr>
              <th scope="row" class="wrap"><a href="${page.link(UrlBuilder.withParameter("/amqp/queues", "vhost", vhost.name()))}">${vhost.name()}</a></th>
              <td class="wrap">${vhost.description()}</td>
              <td class="numeric">${number(vhost.ready())}</td>
              <td class="numeric">${number(vhost.unacknowledged())}</td>
              <td class="row-actions">
                @template.components.actionForm(page = page, action = UrlBuilder.withParameter(page.path(), "name", vhost.name()), method = "DELETE", cssClass = "form inline", content = @`
                  <button class="small danger" aria-label="Delete vhost ${vhost.name()}">Delete</button>
                `)
              </td>
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
      @template.components.pager(page = page, list = model.vhosts())
    @endif
  </section>
  @if(!page.isReadOnly())
    <section class="card padded">
      <h2>Create a vhost</h2>
      @template.components.actionForm(page = page, action = page.path(), cssClass = "form inline", content = @`
        <label>Name <input name="name" autocomplete="off" required></label>
        <button class="primary">Create vhost</button>
      `)
    </section>
  @endif
`)
