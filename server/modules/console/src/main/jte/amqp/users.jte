@import io.castellan.server.console.amqp.AdminRoutes
@import io.castellan.server.console.amqp.UserPageRoutes
@import io.castellan.server.ops.UrlBuilder
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param AdminRoutes.Search input
@param UserPageRoutes.Users model
@template.amqp.adminPage(page = page, title = "AMQP users", content = @`
  <section class="card">
    @template.amqp.search(noun = "users", search = input.search())
    @if(model.users().total() == 0)
      <div class="empty"><h2>No user matches</h2></div>
    @else
      <div class="table-scroll" tabindex="0">
        <table>
          <thead><tr><th scope="col">User</th><th scope="col">Tags</th><th scope="col">Vhost</th><th scope="col">Configure</th><th scope="col">Write</th><th scope="col">Read</th><th scope="col"><span class="visually-hidden">Actions</span></th></tr></thead>
          <tbody>
          @for(var user : model.users().items())
            <tr>
              <th scope="row" class="wrap">${user.name()}</th>
              <td>@template.amqp.badges(user.tags())</td>
              <td colspan="4" class="muted">${user.permissions().isEmpty() ? "No permissions" : ""}</td>
              <td class="row-actions">
                @template.components.actionForm(page = page, action = UrlBuilder.withParameter(page.path(), "name", user.name()), method = "DELETE", cssClass = "form inline", content = @`
                  <button class="small danger" aria-label="Delete user ${user.name()}">Delete user</button>
                `)
              </td>
            </tr>
            @for(var permission : user.permissions())
              <tr class="continued">
                <td colspan="2"></td>
                <td>${permission.vhost()}</td>
                <td class="mono">${permission.configure()}</td>
                <td class="mono">${permission.write()}</td>
                <td class="mono">${permission.read()}</td>
                <td class="row-actions">
                  @template.components.actionForm(page = page, action = page.path() + "/permissions", method = "DELETE", cssClass = "form inline", content = @`
                    <input type="hidden" name="vhost" value="${permission.vhost()}">
                    <input type="hidden" name="user" value="${user.name()}">
                    <button class="link" aria-label="Remove the permissions of ${user.name()} in ${permission.vhost()}">Remove</button>
                  `)
                </td>
              </tr>
            @endfor
          @endfor
          </tbody>
        </table>
      </div>
      @template.components.pager(page = page, list = model.users())
    @endif
  </section>
  @if(!page.isReadOnly())
    <div class="columns wide">
      <section class="card padded">
        <h2>Create a user</h2>
        @template.components.actionForm(page = page, action = page.path(), method = "PUT", content = @`
          <label>Name <input name="name" autocomplete="off" required><small>If the user exists, the password and tags are replaced.</small></label>
          <label>Password <input type="password" name="password" autocomplete="new-password" required></label>
          <label>Tags <input name="tags" autocomplete="off"><small>For the console: management, policymaker, monitoring or administrator.</small></label>
          <div class="actions"><button class="primary">Save user</button></div>
        `)
      </section>
      <section class="card padded">
        <h2>Set permissions</h2>
        @template.components.actionForm(page = page, action = page.path() + "/permissions", method = "PUT", content = @`
          <div class="columns">
            <label>User <input name="user" autocomplete="off" required></label>
            @template.amqp.vhostField(vhosts = model.vhosts())
          </div>
          <label>Configure <input name="configure" class="mono" value=".*"><small>A regular expression for the names of queues and exchanges. Empty allows none.</small></label>
          <div class="columns">
            <label>Write <input name="write" class="mono" value=".*"></label>
            <label>Read <input name="read" class="mono" value=".*"></label>
          </div>
          <div class="actions"><button class="primary">Save permissions</button></div>
        `)
      </section>
    </div>
  @endif
`)
