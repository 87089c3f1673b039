@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import io.castellan.server.console.access.ScramUsers
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ScramUsers.UserSearch input
@param ScramUsers model
@template.access.accessPage(page = page, title = "SCRAM users", content = @`
  <section class="card">
    <form class="toolbar" role="search">
      <input type="search" name="search" value="${input.search()}" placeholder="Search users" aria-label="Search users">
      <button>Search</button>
    </form>
    @if(model.credentials().total() == 0)
      <div class="empty">
        <h2>${input.search() == null ? "No SCRAM users yet" : "No user matches"}</h2>
        <p>Users of PLAIN, Kerberos, OAuth and client certificates are not stored in the cluster, and do not appear here.</p>
      </div>
    @else
      <div class="table-scroll" tabindex="0">
        <table>
          <thead><tr><th scope="col">User</th><th scope="col">Mechanism</th><th scope="col" class="numeric">Iterations</th><th scope="col" colspan="2"><span class="visually-hidden">Actions</span></th></tr></thead>
          <tbody>
          @for(var user : model.credentials().items())
            <tr>
              <th scope="row" class="wrap">${user.name()}</th>
              <td>${user.mechanism()}</td>
              <td class="numeric">${number(user.iterations())}</td>
              <td class="row-actions">
                @if(!page.isReadOnly())
                  <details class="row-editor">
                    <summary class="button small" aria-label="Change the ${user.mechanism()} password of ${user.name()}">Change password</summary>
                    @template.components.actionForm(page = page, action = "/access/users", method = "PUT", cssClass = "form inline", content = @`
                      <input type="hidden" name="name" value="${user.name()}">
                      <input type="hidden" name="mechanism" value="${user.mechanism()}">
                      <input type="hidden" name="iterations" value="${user.iterations()}">
                      <input type="password" name="password" aria-label="New password of ${user.name()}" autocomplete="new-password" required>
                      <button class="primary">Save</button>
                    `)
                  </details>
                @endif
              </td>
              <td class="row-actions">
                @template.components.actionForm(page = page, action = "/access/users", method = "DELETE", cssClass = "form inline", content = @`
                  <input type="hidden" name="name" value="${user.name()}">
                  <input type="hidden" name="mechanism" value="${user.mechanism()}">
                  <button class="small danger" aria-label="Delete the ${user.mechanism()} credential of ${user.name()}">Delete</button>
                `)
              </td>
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
      @template.components.pager(page = page, list = model.credentials())
    @endif
  </section>
  @if(!page.isReadOnly())
    <section class="card padded">
      <h2>Create a user</h2>
      @template.components.actionForm(page = page, action = "/access/users", method = "PUT", content = @`
        <div class="columns">
          <label>Name <input name="name" autocomplete="off" required><small>If the user exists, its password is replaced.</small></label>
          <label>Password <input type="password" name="password" autocomplete="new-password" required><small>Only a salted hash is stored.</small></label>
          <label>Mechanism <select name="mechanism"><option>SCRAM-SHA-256</option><option>SCRAM-SHA-512</option></select><small>The listener must enable it.</small></label>
          <label>Iterations <input type="number" name="iterations" min="4096" max="16384" value="4096"></label>
        </div>
        <div class="actions"><button class="primary">Save user</button></div>
      `)
    </section>
  @endif
`)
