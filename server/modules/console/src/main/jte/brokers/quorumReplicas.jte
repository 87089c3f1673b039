@import static io.castellan.server.text.NumberAndTimeFormatter.*
@import java.util.List
@import io.castellan.server.ops.health.QuorumHealth
@param String role
@param List<QuorumHealth.Replica> replicas
@for(var replica : replicas)
  <tr>
    <th scope="row">${replica.id()}</th>
    <td>${role}</td>
    <td>
      @if(replica.state() == QuorumHealth.State.LEADER)<span class="badge accent">Leader</span>
      @elseif(replica.state() == QuorumHealth.State.CAUGHT_UP)<span class="badge ok">Caught up</span>
      @elseif(replica.state() == QuorumHealth.State.BEHIND)<span class="badge warning">Behind</span>
      @else<span class="badge error">No contact</span>@endif
    </td>
    <td class="mono">${replica.address() == null ? "–" : replica.address()}</td>
    <td class="numeric">${number(replica.logEndOffset())}</td>
    <td class="numeric">${number(replica.lag())}</td>
    <td class="numeric">${replica.state() == QuorumHealth.State.LEADER || replica.sinceFetchMs() == null ? "–" : duration(replica.sinceFetchMs()) + " ago"}</td>
  </tr>
@endfor
