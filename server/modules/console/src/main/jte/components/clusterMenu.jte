<%-- The name of the cluster, which opens the list of all clusters if there are several. --%>
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@if(!page.clusters().isEmpty())
  <details class="cluster-menu">
    <summary aria-label="Switch cluster"><small>Cluster</small> <strong>${page.clusterName()}</strong></summary>
    @for(String cluster : page.clusters())
      <a href="${page.clusterLink(cluster)}" aria-current="${cluster.equals(page.clusterName()) ? "true" : null}">${cluster}</a>
    @endfor
  </details>
@elseif(page.clusterName() != null)
  <p class="cluster-menu"><span><small>Cluster</small> <strong>${page.clusterName()}</strong></span></p>
@endif
