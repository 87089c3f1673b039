@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import java.util.Locale
@import io.castellan.server.ops.client.EnsembleMember.Role
@import io.castellan.server.ops.client.EnsembleStatus
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param EnsembleStatus model
!{long serving = model.members().stream().filter(member -> member.role().isServing()).count();}
!{String leader = model.members().stream().filter(member -> member.role() == Role.LEADER).map(member -> member.id() == null ? member.address().toString() : "Server " + member.id()).findFirst().orElse("–");}
!{boolean standalone = model.members().stream().anyMatch(member -> member.role() == Role.STANDALONE);}
@template.zookeeper.sectionPage(page = page, title = "ZooKeeper ensemble", content = @`
  @template.components.live(page = page, content = @`
    @if(!model.hasQuorum())
      <div class="alert error" role="status">No server that the console can reach is serving clients. Start a majority of the voting members, and check that they can reach each other.</div>
    @endif
    @template.zookeeper.warnings(model.warnings())
    <dl class="stats">
      <div><dt>State</dt><dd>
        @if(!model.hasQuorum())<span class="badge error">No quorum</span>
        @elseif(serving < model.members().size())<span class="badge warning">Degraded</span>
        @else<span class="badge ok">Healthy</span>@endif
      </dd></div>
      @template.components.stat(label = "Servers serving", value = serving + " of " + model.members().size())
      @template.components.stat(label = standalone ? "Mode" : "Leader", value = standalone ? "Standalone" : leader)
    </dl>
    <section class="card">
      <div class="table-scroll" tabindex="0">
        <table>
          <thead>
          <tr>
            <th scope="col">Server</th><th scope="col">Role</th><th scope="col">Last zxid</th><th scope="col" class="numeric">Latency min / avg / max</th>
            <th scope="col" class="numeric">Connections</th><th scope="col" class="numeric">Outstanding</th><th scope="col" class="numeric">Znodes</th><th scope="col">Version</th>
          </tr>
          </thead>
          <tbody>
          @for(var member : model.members())
            !{var figures = member.statistics();}
            <tr>
              <th scope="row">${member.address().toString()} @if(member.id() != null)<small>id ${member.id()}</small>@endif</th>
              <td>
                @if(!member.reachable())<span class="badge error">Unreachable</span>
                @else<span class="badge role ${member.role() == Role.LEADER ? "accent" : member.role().isServing() ? "ok" : "warning"}">${member.role().label()}</span>@endif
              </td>
              @if(figures == null)
                <td colspan="6" class="muted wrap">${member.problem()}</td>
              @else
                <td class="mono">${figures.zxid()}</td>
                <td class="numeric">${String.format(Locale.ROOT, "%,.0f / %,.1f / %,.0f ms", figures.minLatencyMs(), figures.avgLatencyMs(), figures.maxLatencyMs())}</td>
                <td class="numeric">${number(figures.connections())}</td>
                <td class="numeric">${number(figures.outstanding())}</td>
                <td class="numeric">${number(figures.znodes())}</td>
                <td>${figures.version()}</td>
              @endif
            </tr>
          @endfor
          </tbody>
        </table>
      </div>
    </section>
  `)
`)
