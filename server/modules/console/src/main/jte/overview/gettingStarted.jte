<%-- Shown while the user sees no topic. --%>
@import io.castellan.server.console.overview.KafkaClusterSummary
@import io.castellan.server.console.web.TemplateContext
@param TemplateContext page
@param KafkaClusterSummary kafka
@param boolean mayDescribeCluster
!{String server = kafka.bootstrapServer();}
<section class="card padded getting-started" aria-labelledby="getting-started-title">
  @if(mayDescribeCluster)
    <div>
      <h2 id="getting-started-title">Get started</h2>
      <p class="muted">
        There are no topics yet. Any Kafka client connects with <code>bootstrap.servers=${server}</code>.
        @if(page.user() != null)Clients need SASL credentials, which the tools read from a properties file.@endif
      </p>
    </div>
    <ol>
      <li>
        <h3>Create a topic</h3>
        <pre>bin/kafka-topics.sh --bootstrap-server ${server} --create --topic demo</pre>
      </li>
      <li>
        <h3>Produce a record</h3>
        <pre>echo hello | bin/kafka-console-producer.sh --bootstrap-server ${server} --topic demo</pre>
      </li>
      <li>
        <h3>Consume it</h3>
        <pre>bin/kafka-console-consumer.sh --bootstrap-server ${server} --topic demo --from-beginning</pre>
      </li>
    </ol>
    @if(!page.isReadOnly())<div class="actions"><a class="button primary" href="${page.link("/new-topic")}">Create topic</a><span class="muted">You can also do all three in this console.</span></div>@endif
  @else
    <h2 id="getting-started-title">You cannot see any topics</h2>
    <p class="muted">Either there are none, or no ACL lets you describe them. An administrator can grant Describe on topics, on groups and on the cluster.</p>
  @endif
</section>
