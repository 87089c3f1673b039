<%-- How full a volume is, in the color of the problem that the overview reports for it. --%>
@import static io.castellan.server.ops.health.ClusterProblemDetector.*
@param Integer percent
@if(percent == null)
  –
@else
  <progress max="100" value="${percent}" aria-hidden="true" class="disk-use ${percent >= DISK_CRITICAL_PERCENT ? "error" : percent >= DISK_WARNING_PERCENT ? "warning" : "accent"}"></progress> ${percent}%
@endif
