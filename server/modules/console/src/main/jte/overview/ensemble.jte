@import io.castellan.server.ops.client.EnsembleMember.Role
@import io.castellan.server.ops.health.EnsembleHealth
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param EnsembleHealth ensemble
!{boolean isZooKeeper = ensemble.type() == EnsembleHealth.Type.ZOOKEEPER;}
!{boolean hasIds = ensemble.members().stream().anyMatch(member -> member.id() != null);}
<section class="card ensemble" aria-labelledby="ensemble-title">
  <div class="toolbar">
    <h2 id="ensemble-title">${isZooKeeper ? "ZooKeeper ensemble" : "Metadata quorum"}</h2>
    <a href="${page.link(isZooKeeper ? "/zookeeper/ensemble" : "/brokers/quorum")}" aria-label="${isZooKeeper ? "Ensemble" : "Quorum"} details">Details</a>
  </div>
  @if(ensemble.members().isEmpty())
    <div class="empty"><p>Only a leader can list the voters, and there is none.</p></div>
  @else
    <div class="table-scroll" tabindex="0">
      <table>
        <thead><tr>@if(hasIds)<th scope="col">${isZooKeeper ? "Server" : "Voter"}</th>@endif<th scope="col">Role</th><th scope="col">Address</th></tr></thead>
        <tbody>
        @for(var member : ensemble.members())
          <tr>
            @if(hasIds)<th scope="row">${member.id() == null ? "–" : member.id().toString()}</th>@endif
            <td><span class="badge role ${member.role() == Role.LEADER ? "accent" : member.role().isServing() ? "ok" : "error"}" title="${member.failure()}">${member.role() == Role.UNKNOWN ? "no contact" : member.role().label()}</span>@if(member.recordsBehind() != null) <span class="badge warning">Behind</span>@endif</td>
            <td class="mono">${member.address() == null ? "–" : member.address()}</td>
          </tr>
        @endfor
        </tbody>
      </table>
    </div>
  @endif
</section>
