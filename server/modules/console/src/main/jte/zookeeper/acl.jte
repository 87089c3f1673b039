@import java.util.stream.Collectors
@import io.castellan.server.console.web.TemplateContext
@import io.castellan.server.console.zookeeper.AclEntry
@import io.castellan.server.console.zookeeper.ZnodeDetails
@param TemplateContext page
@param ZnodeDetails znode
@param String principal
<section class="card" aria-label="ACL">
  <div class="toolbar"><h2>ACL</h2>@if(principal != null)<span class="muted wrap">You are ${principal}</span>@endif</div>
  <div class="stack znode-body">
    @for(AclEntry entry : znode.acl())
      <div><div class="mono wrap">${entry.scheme()}:${entry.id()}</div><div class="muted">${entry.permissionNames()}</div></div>
    @endfor
    @if(!page.isReadOnly())
      <details class="row-editor">
        <summary class="button small">Edit ACL</summary>
        @template.components.actionForm(page = page, action = "/zookeeper/acl", method = "PUT", content = @`
          <input type="hidden" name="path" value="${znode.path()}">
          <input type="hidden" name="aversion" value="${znode.stat().aversion()}">
          @template.zookeeper.aclField(znode.acl().stream().map(AclEntry::text).collect(Collectors.joining("\n")))
          <div class="actions"><button class="primary">Save ACL</button></div>
        `)
      </details>
    @endif
  </div>
</section>
