@import io.castellan.server.console.access.ClientQuotas
@import io.castellan.server.ops.ApiJson
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param ClientQuotas.QuotaSearch input
@param ClientQuotas model
@template.access.accessPage(page = page, title = "Quotas", content = @`
  <section class="card">
    <form class="toolbar" role="search">
      <input type="search" name="search" value="${input.search()}" placeholder="Search users, client ids and addresses" aria-label="Search quotas">
      <button>Search</button>
    </form>
    @if(model.quotas().total() == 0)
      <div class="empty">
        <h2>${input.search() == null ? "No quotas yet" : "No quota matches"}</h2>
        <p>A quota limits how much of each broker a user, a client id or an IP address may use.</p>
      </div>
    @else
      <div class="table-scroll" tabindex="0">
        <table>
          <thead><tr><th scope="col">User</th><th scope="col">Client id</th><th scope="col">IP address</th><th scope="col">Quota</th><th scope="col" class="numeric">Limit for each broker</th><th scope="col"><span class="visually-hidden">Actions</span></th></tr></thead>
          <tbody>
          @for(var quota : model.quotas().items())
            !{var entity = quota.entity();}
            <tr>
              @template.access.entityPart(name = entity.user(), isDefault = entity.defaultUser())
              @template.access.entityPart(name = entity.clientId(), isDefault = entity.defaultClientId())
              @template.access.entityPart(name = entity.ip(), isDefault = entity.defaultIp())
              <td class="mono">${quota.key()}</td>
              <td class="numeric" title="${quota.plainValue()}">${quota.valueWithUnit()}</td>
              <td class="row-actions">
                @template.components.actionForm(page = page, action = "/access/quotas", method = "DELETE", cssClass = "form inline", content = @`
                  <input type="hidden" name="entity" value="${ApiJson.write(entity)}">
                  <input type="hidden" name="key" value="${quota.key()}">
                  <button class="small danger" aria-label="Remove ${quota.key()} of ${entity.describe()}">Remove</button>
                `)
              </td>
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
      @template.components.pager(page = page, list = model.quotas())
    @endif
  </section>
  @if(!page.isReadOnly())
    <div class="columns wide">
      <section class="card padded">
        <h2>Set a quota for a user or client id</h2>
        @template.components.actionForm(page = page, action = "/access/quotas", method = "PUT", content = @`
          <div class="columns">
            <div class="stack">
              <label>User <input name="user" autocomplete="off"></label>
              <label class="checkbox"><input type="checkbox" name="defaultUser" value="true"> Default for all users</label>
            </div>
            <div class="stack">
              <label>Client id <input name="clientId" autocomplete="off"></label>
              <label class="checkbox"><input type="checkbox" name="defaultClientId" value="true"> Default for all client ids</label>
            </div>
          </div>
          <div class="columns">
            <label>Quota
              <select name="key">
                <option value="producer_byte_rate">Produce, bytes/s</option>
                <option value="consumer_byte_rate">Fetch, bytes/s</option>
                <option value="request_percentage">Request time, % of a thread</option>
                <option value="controller_mutation_rate">Partitions created or deleted/s</option>
              </select>
            </label>
            <label>Limit <input type="number" name="value" min="0" step="any" required></label>
          </div>
          <div class="actions"><button class="primary">Set quota</button></div>
        `)
      </section>
      <section class="card padded">
        <h2>Set a quota for an IP address</h2>
        @template.components.actionForm(page = page, action = "/access/quotas", method = "PUT", content = @`
          <input type="hidden" name="key" value="connection_creation_rate">
          <label>IP address <input name="ip" autocomplete="off"></label>
          <label class="checkbox"><input type="checkbox" name="defaultIp" value="true"> Default for all addresses</label>
          <label>New connections per second <input type="number" name="value" min="1" required></label>
          <div class="actions"><button class="primary">Set connection quota</button></div>
        `)
      </section>
    </div>
  @endif
`)
