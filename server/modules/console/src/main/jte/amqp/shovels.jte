@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.amqp.AdminRoutes
@import io.castellan.server.console.amqp.ShovelPageRoutes
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param AdminRoutes.Search input
@param ShovelPageRoutes.ShovelList model
@template.layout(page = page, title = "Shovels", content = @`
  <header class="page-header"><h1>Shovels</h1></header>
  @if(!model.enabled())
    <section class="card empty"><h2>Shovels are not enabled</h2><p>Run <code>rabbitmq-plugins enable rabbitmq_shovel_management</code> on each node.</p></section>
  @else
    <section class="card">
      @template.amqp.search(noun = "shovels", search = input.search())
      @template.components.live(page = page, cssClass = "", content = @`
        @if(model.shovels().total() == 0)
          <div class="empty"><h2>${input.search() == null ? "No shovels" : "No shovel matches"}</h2><p>A shovel moves messages to another queue, here or on another server.</p></div>
        @else
          <div class="table-scroll" tabindex="0">
            <table>
              <thead>
              <tr>
                <th scope="col">Shovel</th><th scope="col">State</th><th scope="col">Source</th><th scope="col">Destination</th>
                <th scope="col" class="numeric">Forwarded</th><th scope="col" class="numeric">Pending</th><th scope="col" class="numeric">Remaining</th>
                <th scope="col"><span class="visually-hidden">Actions</span></th>
              </tr>
              </thead>
              <tbody>
              @for(var shovel : model.shovels().items())
                <tr>
                  <th scope="row" class="wrap">${shovel.name()}<div class="muted">${shovel.vhost().isEmpty() ? "Static" : "Vhost " + shovel.vhost()}, on ${shovel.node()}</div></th>
                  <td>@template.amqp.state(shovel.state())</td>
                  @if(shovel.reason().isEmpty())
                    <td class="wrap">@template.amqp.shovelEnd(shovel.source())</td>
                    <td class="wrap">@template.amqp.shovelEnd(shovel.destination())@if(!shovel.stuckReason().isEmpty())<div class="muted">Stuck: ${shovel.stuckReason()}</div>@endif</td>
                    <td class="numeric">${number(shovel.forwarded())}</td>
                    <td class="numeric">${number(shovel.pending())}</td>
                    <td class="numeric">${number(shovel.remaining())}</td>
                  @else
                    <td colspan="5" class="wrap">${shovel.reason()}</td>
                  @endif
                  <td class="row-actions">
                    @if(!shovel.vhost().isEmpty())
                      @template.components.actionForm(page = page, action = shovel.id().url(page.path() + "/restart"), cssClass = "form inline", content = @`
                        <button class="small" aria-label="Restart shovel ${shovel.name()}">Restart</button>
                      `)
                      @template.components.actionForm(page = page, action = shovel.id().url(page.path()), method = "DELETE", cssClass = "form inline", content = @`
                        <button class="small danger" aria-label="Delete shovel ${shovel.name()}">Delete</button>
                      `)
                    @endif
                  </td>
                </tr>
              @endfor
              </tbody>
            </table>
          </div>
          @template.components.pager(page = page, list = model.shovels())
        @endif
      `)
    </section>
    @if(!page.isReadOnly())
      <section class="card padded">
        <h2>Create a shovel</h2>
        @template.components.actionForm(page = page, action = page.path(), method = "PUT", content = @`
          <div class="columns">
            <label>Name <input name="name" autocomplete="off" required><small>If the shovel exists, it is replaced.</small></label>
            @template.amqp.vhostField(vhosts = model.vhosts())
          </div>
          <div class="columns">
            <label>Source queue <input name="sourceQueue" autocomplete="off" required></label>
            <label>Source URI <input name="sourceUri" class="mono" autocomplete="off" placeholder="amqp://user:password@host/vhost"><small>Empty for this vhost.</small></label>
          </div>
          <div class="columns">
            <label>Destination queue <input name="destinationQueue" autocomplete="off" required></label>
            <label>Destination URI <input name="destinationUri" class="mono" autocomplete="off" placeholder="amqp://user:password@host/vhost"><small>Empty for this vhost.</small></label>
          </div>
          <label class="checkbox"><input type="checkbox" name="once" value="true"> Move only the messages that are ready now</label>
          <div class="actions"><button class="primary">Save shovel</button></div>
        `)
      </section>
    @endif
  @endif
`)
