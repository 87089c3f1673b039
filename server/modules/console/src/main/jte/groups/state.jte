<%-- The state of a group. Every state other than Stable, Empty and Dead is part of a rebalance. --%>
@param String state
@if(state == null)
  <span class="muted">–</span>
@else
  <span class="badge ${switch (state) {
    case "Stable" -> "ok";
    case "Empty", "Dead" -> "";
    default -> "warning";
  }}">${state}</span>
@endif
