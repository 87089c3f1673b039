# Prometheus alert rules for Castellan. They expect one scrape job per cluster, with a name that
# starts with "castellan"; see prometheus.yml. Each expression is a query and one threshold.
groups:
  - name: castellan
    rules:
      - alert: CastellanDown
        expr: up{job=~"castellan.*"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          description: "Check that the process is running, and read its log."
      # Until a server has started, the console exports only the JVM's metrics.
      - alert: CastellanNotStarted
        expr: (count by (job, instance) ({__name__=~"up|kafka_server_kafkaserver_brokerstate|kafka_server_raft_metrics_high_watermark|connection_request_count|rabbitmq_identity_info",job=~"castellan.*"}) and on (job, instance) up == 1) < 2
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is running, but none of its servers has started."
          description: "Read its log. It may be waiting for the controller quorum or ZooKeeper, or recovering logs."
      - alert: CastellanFileDescriptorsLow
        expr: process_open_fds{job=~"castellan.*"} / process_max_fds > 0.85
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses more than 85% of its file descriptors."
          description: "Raise the limit (ulimit -n, LimitNOFILE) or lower max.connections."
      - alert: CastellanGarbageCollectionSlow
        expr: sum by (job, instance) (rate(jvm_gc_collection_seconds_sum{job=~"castellan.*"}[5m])) > 0.2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} spends more than 20% of its time in garbage collection."
          description: "Raise the heap size with -Xmx."
  - name: castellan-kafka
    rules:
      - alert: KafkaControllerCountWrong
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount) != 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} active controllers instead of 1."
          description: "Check that ZooKeeper or the KRaft quorum has a leader, and that the job scrapes every broker and controller of one cluster."
      - alert: KafkaPartitionsOffline
        expr: sum by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no leader."
          description: "Restart the brokers that were last in the ISR. kafka-topics.sh --describe --unavailable-partitions lists the partitions."
      - alert: KafkaPartitionsUnderMinIsr
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions led by {{ $labels.instance }} reject acks=all writes."
          description: "Bring back the missing replicas. kafka-topics.sh --describe --under-min-isr-partitions lists the partitions."
      - alert: KafkaPartitionsUnderReplicated
        expr: kafka_server_replicamanager_underreplicatedpartitions > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} partitions led by {{ $labels.instance }} have a replica outside the ISR."
          description: "Look for a stopped or overloaded broker."
      - alert: KafkaFollowerFailed
        expr: kafka_server_replicafetchermanager_failedpartitionscount > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} followers on {{ $labels.instance }} cannot replicate."
          description: "The broker log names the partitions and the cause."
      - alert: KafkaUncleanLeaderElection
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total[15m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} elected a leader from outside the ISR, so records may be lost."
          description: "The controller's log lists the partitions."
      - alert: KafkaBrokerNotRunning
        expr: kafka_server_kafkaserver_brokerstate != 3
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has been starting or stopping for 15 minutes."
          description: "State 2 is log recovery, and state 6 is controlled shutdown. Read the broker log."
      - alert: KafkaZooKeeperDisconnected
        expr: castellan_zookeeper_connected == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is not connected to ZooKeeper."
          description: "Check zookeeper.connect and that the ensemble has a quorum."
      - alert: KafkaLogDirectoryOffline
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} log directories of {{ $labels.instance }} have failed."
          description: "Repair or replace the disk, then restart the broker."
      - alert: KafkaLogDirectoryStalled
        expr: castellan_log_directory_stalled > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Writes to {{ $labels.logDirectory }} on {{ $labels.instance }} are blocked."
          description: "Check the disk. Stop the broker to move leadership to other replicas."
      - alert: KafkaHeapFilling
        expr: sum without (kind) (castellan_state_bytes) / castellan_state_limit_bytes > 0.7
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Client state fills over 70% of its share of the heap on {{ $labels.instance }}."
          description: "Find the largest kind in castellan_state_bytes. Raise -Xmx, or delete state that is no longer needed."
      - alert: KafkaStateRefused
        expr: increase(castellan_state_refusals_total[5m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no room for more {{ $labels.kind }}."
          description: "Raise -Xmx, or delete state that is no longer needed."
      - alert: KafkaDiskFilling
        expr: castellan_log_directory_usable_bytes / castellan_log_directory_total_bytes < 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.logDirectory }} on {{ $labels.instance }} has less than 10% free space."
          description: "A full disk rejects writes. Enlarge the volume or move partitions. A lower retention also frees space, but deletes the oldest records."
      - alert: KafkaLogUncleanable
        expr: kafka_log_logcleanermanager_uncleanable_partitions_count > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} compacted logs on {{ $labels.instance }} grow without compaction."
          description: "The broker log names the partitions and the cause."
      - alert: KafkaTransactionHanging
        expr: kafka_server_replicamanager_partitionswithlatetransactionscount > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Hanging transactions block read_committed consumers on {{ $value }} partitions of {{ $labels.instance }}."
          description: "The broker log names them. Copy the records that you need with a read_uncommitted consumer; castellan transaction abort then discards them."
      - alert: KafkaEventLoopsBusy
        expr: kafka_network_socketserver_networkprocessoravgidle_percent < 0.1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The event loops of {{ $labels.instance }} are more than 90% busy."
          description: "Remove a low castellan.network.threads, add CPUs or move partitions to other brokers."
      - alert: KafkaConsumerLagGrowing
        expr: sum by (job, consumergroup, topic) (deriv(kafka_consumergroup_lag[10m])) > 10
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The lag of {{ $labels.consumergroup }} on {{ $labels.topic }} has grown by more than 10 records per second for 30 minutes."
          description: "Check that the consumers are running, or add consumers."
  - name: castellan-zookeeper
    rules:
      # A server without a quorum reports its counters but not its gauges.
      - alert: ZooKeeperNotServing
        expr: count by (job, instance) ({__name__=~"connection_request_count|znode_count"}) < 2
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is running but has no quorum."
          description: "Start the other members, and check the quorum and election ports."
      - alert: ZooKeeperFollowerMissing
        expr: quorum_size - 1 - synced_followers > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} voting members of {{ $labels.job }} are not in sync with the leader."
          description: "Look for a stopped or unreachable member."
      - alert: ZooKeeperElectionsFrequent
        expr: increase(looking_count[30m]) > 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has joined more than 3 leader elections in 30 minutes."
          description: "Look for network loss, slow disks or long JVM pauses."
      - alert: ZooKeeperRequestsQueued
        expr: outstanding_requests > 100
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} requests are queued on {{ $labels.instance }}."
          description: "Look for a slow disk or a client that floods the server."
      - alert: ZooKeeperFsyncSlow
        expr: rate(fsynctime_sum[5m]) / rate(fsynctime_count[5m]) > 100
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "An fsync of the transaction log on {{ $labels.instance }} takes more than 100 ms on average."
          description: "Put dataLogDir on a disk of its own."
      - alert: ZooKeeperConnectionsRejected
        expr: rate(connection_rejected[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps rejecting connections."
          description: "Look for a client that leaks connections, or raise maxClientCnxns and maxCnxns."
      - alert: ZooKeeperDigestMismatch
        expr: increase(digest_mismatches_count[15m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "The data tree of {{ $labels.instance }} differs from the one that its transactions were computed on."
          description: "Read the server log, and check the disk and memory of that host."
  - name: castellan-kraft
    rules:
      - alert: KRaftNoLeader
        expr: kafka_server_raft_metrics_current_leader < 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} knows no leader of the controller quorum."
          description: "Start a majority of the voters, and check that this node can reach their controller listeners."
      - alert: KRaftBrokersFenced
        expr: max by (job) (kafka_controller_kafkacontroller_fencedbrokercount) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} brokers of {{ $labels.job }} are fenced."
          description: "The active controller's log names them. Start them, or remove retired ones with kafka-cluster.sh unregister."
      - alert: KRaftMetadataLagging
        expr: max by (job) (kafka_server_raft_metrics_high_watermark) - on (job) group_right () kafka_server_raft_metrics_log_end_offset > 1000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} records behind the metadata log."
          description: "Check its metadata disk and its connection to the active controller."
      - alert: KRaftElectionsFrequent
        expr: max by (job) (changes(kafka_server_raft_metrics_current_epoch[30m])) > 3
        labels:
          severity: warning
        annotations:
          summary: "The controller quorum of {{ $labels.job }} has held more than 3 elections in 30 minutes."
          description: "Look for network loss, slow disks or long JVM pauses."
  - name: castellan-amqp
    rules:
      - alert: AmqpMemoryAlarm
        expr: rabbitmq_alarms_memory_used_watermark{job=~"castellan.*"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is short of memory, which blocks publishers on every node."
          description: "Drain queues, or raise -Xmx."
      - alert: AmqpDiskAlarm
        expr: rabbitmq_alarms_free_disk_space_watermark{job=~"castellan.*"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is below disk_free_limit, which blocks publishers on every node."
          description: "Drain queues, or enlarge the volume."
      - alert: MqttStoreFilling
        expr: max by (job, store) (rabbitmq_mqtt_store_usage_ratio{job=~"castellan.*"}) > 0.7
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The store {{ $labels.store }} of {{ $labels.job }} is over 70% full."
          description: "rabbitmq-diagnostics alarms names the vhost that has the most in it. Delete what is no longer needed, or raise -Xmx on every node."
      - alert: AmqpNodesUnreachable
        expr: max by (job) (rabbitmq_unreachable_cluster_peers_count{job=~"castellan.*"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} AMQP nodes of {{ $labels.job }} are stopped or unreachable."
          description: "rabbitmqctl cluster_status shows which nodes run. Start the others, or remove lost ones with forget_cluster_node."
      - alert: AmqpBacklogGrowing
        expr: sum by (job) (deriv(rabbitmq_queue_messages_ready{job=~"castellan.*"}[10m])) > 10
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The queues of {{ $labels.job }} have grown by more than 10 messages per second for 30 minutes."
          description: "Find the queue with rabbitmqctl list_queues name type messages consumers, and add consumers. A stream grows until its retention applies."
  - name: castellan-tiered-storage
    rules:
      - alert: TieredUploadsFailing
        expr: rate(kafka_server_brokertopicmetrics_remotecopyerrors_total{topic=""}[5m]) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot upload segments, so its disk is filling."
          description: "The broker log names the partitions and the cause."
      - alert: TieredUploadLagGrowing
        expr: deriv(kafka_server_brokertopicmetrics_remotecopylagbytes{topic=""}[30m]) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "The data that awaits upload on {{ $labels.instance }} has grown for an hour."
          description: "Check the store's speed and the upload quotas."
      - alert: TieredReadsFailing
        expr: rate(kafka_server_brokertopicmetrics_remotefetcherrors_total{topic=""}[5m]) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot read remote segments."
          description: "The broker log names the partitions. Make the store reachable, or restore the object."
      - alert: TieredDeletesFailing
        expr: rate(kafka_server_brokertopicmetrics_remotedeleteerrors_total{topic=""}[15m]) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot delete expired remote segments."
          description: "Check the broker's permissions in the store."
      - alert: TieredSegmentsOrphaned
        expr: kafka_log_remote_remotelogmanager_remoteorphansegments > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} keeps {{ $value }} remote segments that nothing refers to."
          description: "castellan remote-orphans lists them. After a restore or a lost disk, they may be the only copy."
  - name: castellan-schema-registry
    rules:
      - alert: SchemaRegistryUnavailable
        expr: castellan_schema_registry_available == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "The schema registry on {{ $labels.instance }} cannot read its topic."
          description: "Check that _schemas has a leader and, with ACLs, that the brokers are super users."
      - alert: SchemaRegistryRequestsFailing
        expr: rate(castellan_schema_registry_failed_requests_total[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The schema registry on {{ $labels.instance }} keeps responding with server errors."
          description: "Check that _schemas has a leader and enough in-sync replicas."
      - alert: SchemaRegistryRecordsSkipped
        expr: delta(castellan_schema_registry_skipped_records[15m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "The schema registry on {{ $labels.instance }} has skipped records of its topic."
          description: "The log gives their offsets. Look for another program that writes to the topic."
