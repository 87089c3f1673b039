@import io.castellan.server.kafkaclient.admin.AclBinding
@import io.castellan.server.console.access.AclList
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param AclList.AclSearch input
@param AclList model
@template.access.accessPage(page = page, title = "ACLs", content = @`
  @if(!model.authorizerEnabled())
    <section class="card empty">
      <h2>This cluster has no authorizer</h2>
      <p>Every client that can connect may do everything. To use ACLs, set <code>authorizer.class.name</code> and <code>super.users</code> on every broker, and restart the brokers.</p>
    </section>
  @else
    @template.components.warnings(model.warnings())
    <section class="card">
      <form class="toolbar" role="search">
        <input type="search" name="search" value="${input.search()}" placeholder="Search principals, names and hosts" aria-label="Search principals, names and hosts">
        <select name="resourceType" aria-label="Resource type" data-submit-on-change>
          <option value="">All resource types</option>
          @for(var type : AclBinding.ResourceType.values())<option value="${type}" selected="${type == input.resourceType()}">${AclBinding.label(type)}</option>@endfor
        </select>
        <input name="appliesTo" value="${input.appliesTo()}" placeholder="Applies to the name…" aria-label="Applies to the resource name">
        <button>Filter</button>
      </form>
      @if(model.acls().total() == 0)
        <div class="empty">
          @if(input.search() != null || input.resourceType() != null || input.appliesTo() != null)
            <h2>No ACL matches</h2>
            <p><a href="${page.link("/access")}">Show all ACLs</a></p>
          @else
            <h2>No ACLs yet</h2>
            <p>Only super users have access, unless the brokers set <code>allow.everyone.if.no.acl.found</code>.</p>
          @endif
        </div>
      @else
        <div class="table-scroll" tabindex="0">
          <table>
            <thead>
            <tr>
              <th scope="col">Principal</th><th scope="col">Permission</th><th scope="col">Operation</th><th scope="col">Resource type</th><th scope="col">Resource name</th><th scope="col">Host</th>
              <th scope="col"><span class="visually-hidden">Actions</span></th>
            </tr>
            </thead>
            <tbody>
            @for(var acl : model.acls().items())
              <tr>
                <th scope="row" class="wrap">${acl.principal()}</th>
                <td><span class="badge ${acl.permission() == AclBinding.Permission.ALLOW ? "ok" : "error"}">${AclBinding.label(acl.permission())}</span></td>
                <td>${AclBinding.label(acl.operation())}</td>
                <td>${AclBinding.label(acl.resourceType())}</td>
                <td class="wrap"><span class="mono">${acl.resourceName()}</span>@if(acl.patternType() == AclBinding.PatternType.PREFIXED) <span class="badge">Prefix</span>@endif</td>
                <td class="mono">${acl.host()}</td>
                <td class="row-actions">
                  @template.components.actionForm(page = page, action = "/access/acls", method = "DELETE", cssClass = "form inline", content = @`
                    <input type="hidden" name="principal" value="${acl.principal()}">
                    <input type="hidden" name="host" value="${acl.host()}">
                    <input type="hidden" name="permission" value="${acl.permission()}">
                    <input type="hidden" name="operation" value="${acl.operation()}">
                    <input type="hidden" name="resourceType" value="${acl.resourceType()}">
                    <input type="hidden" name="patternType" value="${acl.patternType()}">
                    <input type="hidden" name="resourceName" value="${acl.resourceName()}">
                    <button class="small danger" aria-label="Delete ${acl.describe()}">Delete</button>
                  `)
                </td>
              </tr>
            @endfor
            </tbody>
          </table>
        </div>
        @template.components.pager(page = page, list = model.acls())
      @endif
    </section>
    @if(!page.isReadOnly())
      <section class="card padded">
        <h2>Create ACLs</h2>
        @template.components.actionForm(page = page, action = "/access/acls", content = @`
          <div class="columns">
            <label>Principal <input name="principal" placeholder="User:alice" autocomplete="off" required><small>User:* is everyone.</small></label>
            <label>Permission <select name="permission"><option value="ALLOW">Allow</option><option value="DENY">Deny</option></select></label>
            <label>Host <input name="host" value="*" autocomplete="off"><small>The client's IP address, or * for any.</small></label>
          </div>
          <div class="columns">
            <label>Resource type
              <select name="resourceType">@for(var type : AclBinding.ResourceType.values())<option value="${type}">${AclBinding.label(type)}</option>@endfor</select>
            </label>
            <label>Pattern <select name="patternType"><option value="LITERAL">Exact name</option><option value="PREFIXED">Prefix</option></select></label>
            <label>Resource name <input name="resourceName" autocomplete="off"><small>* for all; empty for the cluster.</small></label>
          </div>
          <fieldset class="stack">
            <legend>Operations</legend>
            <div class="columns">
              @for(var operation : AclBinding.Operation.values())
                <label class="checkbox"><input type="checkbox" name="operations" value="${operation}"> ${AclBinding.label(operation)}</label>
              @endfor
            </div>
            <small>A producer needs Write on its topic. A consumer needs Read on its topic and on its group.</small>
          </fieldset>
          <div class="actions"><button class="primary">Create ACLs</button></div>
        `)
      </section>
    @endif
  @endif
`)
