@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.LimitPageRoutes
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param LimitPageRoutes.LimitList model
@template.amqp.adminPage(page = page, title = "Limits", content = @`
  <section class="card">
    @if(model.limits().total() == 0)
      <div class="empty"><h2>No limits yet</h2><p>A limit bounds the connections, queues or channels of a vhost or a user.</p></div>
    @else
      <div class="table-scroll" tabindex="0">
        <table>
          <thead><tr><th scope="col">Applies to</th><th scope="col">Limit</th><th scope="col" class="numeric">Value</th><th scope="col"><span class="visually-hidden">Actions</span></th></tr></thead>
          <tbody>
          @for(var limit : model.limits().items())
            <tr>
              <th scope="row" class="wrap">${limit.vhost() == null ? "User " + limit.user() : "Vhost " + limit.vhost()}</th>
              <td>${limit.name()}</td>
              <td class="numeric">${limit.value() < 0 ? "None" : number(limit.value())}</td>
              <td class="row-actions">
                @template.components.actionForm(page = page, action = page.path(), method = "DELETE", cssClass = "form inline", content = @`
                  <input type="hidden" name="vhost" value="${limit.vhost()}">
                  <input type="hidden" name="user" value="${limit.user()}">
                  <input type="hidden" name="name" value="${limit.name()}">
                  <button class="small danger" aria-label="Remove ${limit.id().toString()}">Remove</button>
                `)
              </td>
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
      @template.components.pager(page = page, list = model.limits())
    @endif
  </section>
  @if(!page.isReadOnly())
    <div class="columns wide">
      <section class="card padded">
        <h2>Limit a vhost</h2>
        @template.components.actionForm(page = page, action = page.path(), method = "PUT", content = @`
          @template.amqp.vhostField(vhosts = model.vhosts())
          <div class="columns">
            <label>Limit of the vhost <select name="name"><option>max-connections</option><option>max-queues</option></select></label>
            <label>Most for the vhost <input name="value" type="number" min="0" required></label>
          </div>
          <div class="actions"><button class="primary">Save vhost limit</button></div>
        `)
      </section>
      <section class="card padded">
        <h2>Limit a user</h2>
        @template.components.actionForm(page = page, action = page.path(), method = "PUT", content = @`
          <label>User <input name="user" autocomplete="off" required></label>
          <div class="columns">
            <label>Limit of the user <select name="name"><option>max-connections</option><option>max-channels</option></select></label>
            <label>Most for the user <input name="value" type="number" min="0" required></label>
          </div>
          <div class="actions"><button class="primary">Save user limit</button></div>
        `)
      </section>
    </div>
  @endif
`)
