<%-- The state of a queue, a connection or a shovel, in the server's word. --%>
@import io.castellan.server.ops.health.AmqpHealth
@param String state
!{String tone = switch (state) { case "running", "idle" -> "ok"; case "blocked", "terminated" -> "error"; default -> AmqpHealth.isUnavailable(state) ? "error" : "warning"; };}
@if(state.isEmpty())<span class="muted">–</span>@else<span class="badge role ${tone}">${state}</span>@endif
