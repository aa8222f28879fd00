# Written by `npm run grafana` from grafana/source; edit that.
groups:
  - name: "holdfast-availability"
    rules:
      - alert: "HoldfastAbsent"
        expr: "absent(holdfast_build_info)"
        for: "5m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "Prometheus scrapes no Holdfast process"
          description: "Either all processes are away or Prometheus no longer finds them; none of the other alerts can fire."
          runbook_url: "docs/runbook.md#holdfastabsent"
      - alert: "HoldfastDown"
        expr: |-
          up == 0
          and on (namespace, job, instance) last_over_time({__name__=~"holdfast_(build_info|proxy_clients)"}[6h])
        for: "1m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} does not answer"
          description: "The process is away, or its control port cannot be reached."
          runbook_url: "docs/runbook.md#holdfastdown"
      - alert: "HoldfastNotReady"
        expr: "holdfast_ready == 0"
        for: "5m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} runs but is not ready"
          description: "A primary that takes no writes, a replica without what its primary has, or a sentinel without a quorum."
          runbook_url: "docs/runbook.md#holdfastnotready"
      - alert: "HoldfastRestarts"
        expr: |-
          changes(redis_start_time_seconds[30m]) > 2
          and on (namespace, job, instance) holdfast_build_info
        for: "0m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} was started {{ $value }} times within 30 minutes"
          description: "The process keeps exiting and is restarted, each time without its clients."
          runbook_url: "docs/runbook.md#holdfastrestarts"
      - alert: "HoldfastNoPrimary"
        expr: "namespace_job:holdfast_primaries:sum == 0"
        for: "30s"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "{{ $labels.job }} has no primary"
          description: "There are replicas and nobody takes writes. A failover should have ended this by now."
          runbook_url: "docs/runbook.md#holdfastnoprimary"
      - alert: "HoldfastTwoPrimaries"
        expr: "namespace_job:holdfast_primaries:sum > 1"
        for: "1m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} primaries"
          description: "Writes that go to the wrong one will be lost when it becomes a replica."
          runbook_url: "docs/runbook.md#holdfasttwoprimaries"
      - alert: "HoldfastWritesRefused"
        expr: |-
          holdfast_writes_refused == 1
          and on (namespace, job, instance) redis_instance_info{role="master"}
        for: "1m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "The primary {{ $labels.instance }} of {{ $labels.job }} refuses writes"
          description: "It answers OOM, MISCONF or NOREPLICAS: see why with a write, or at /servingz."
          runbook_url: "docs/runbook.md#holdfastwritesrefused"
      - alert: "HoldfastWritesPaused"
        expr: |-
          holdfast_writes_paused == 1
          and on (namespace, job, instance) redis_instance_info{role="master"}
        for: "1m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "Writes to {{ $labels.instance }} of {{ $labels.job }} have been paused for a minute"
          description: "CLIENT PAUSE or a FAILOVER that does not end makes clients wait."
          runbook_url: "docs/runbook.md#holdfastwritespaused"
      - alert: "HoldfastClientsNearLimit"
        expr: "instance:holdfast_clients:ratio > 0.85"
        for: "5m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has {{ $value | humanizePercentage }} of its maxclients"
          description: "At 100% new clients are turned away, monitoring and operators too."
          runbook_url: "docs/runbook.md#holdfastclientsnearlimit"
      - alert: "HoldfastConnectionsRejected"
        expr: |-
          increase(redis_rejected_connections_total[5m]) > 0
          and on (namespace, job, instance) holdfast_build_info
        for: "0m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} turned clients away"
          description: "maxclients was reached, or the process ran out of descriptors."
          runbook_url: "docs/runbook.md#holdfastconnectionsrejected"
      - alert: "HoldfastErrorReplies"
        expr: "instance:holdfast_error_replies:ratio_rate5m > 0.1"
        for: "10m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "{{ $value | humanizePercentage }} of replies of {{ $labels.instance }} are errors"
          description: "Clients get errors in numbers; the dashboard shows which."
          runbook_url: "docs/runbook.md#holdfasterrorreplies"
  - name: "holdfast-conditions"
    rules:
      - alert: "HoldfastDiskStalled"
        expr: "holdfast_condition{code=\"disk-stalled\"} == 1"
        for: "1m"
        labels:
          severity: "critical"
          component: "persistence"
        annotations:
          summary: "A disk does not answer: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Repair the disk or its mount; if it is that of the primary, run \"holdfast failover\"."
          runbook_url: "docs/runbook.md#holdfastdiskstalled"
      - alert: "HoldfastWritesStalled"
        expr: "holdfast_condition{code=\"writes-stalled\"} == 1"
        for: "1m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "Writes are not confirmed: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Look for replicas that are busy, or have a slow disk or network."
          runbook_url: "docs/runbook.md#holdfastwritesstalled"
      - alert: "HoldfastCertificateExpiring"
        expr: "holdfast_condition{code=\"certificate-expiring\"} == 1"
        for: "5m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "A certificate expires within 30 days: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Replace the file, which is read within a minute. For a deployment from init, \"holdfast init --renew --hosts <all>\" makes new ones."
          runbook_url: "docs/runbook.md#holdfastcertificateexpiring"
      - alert: "HoldfastCertificateExpired"
        expr: "holdfast_condition{code=\"certificate-expired\"} == 1"
        for: "0m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "A certificate has expired: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Replace the file, which is read within a minute. For a deployment from init, \"holdfast init --renew --hosts <all>\" makes new ones."
          runbook_url: "docs/runbook.md#holdfastcertificateexpired"
  - name: "holdfast-performance"
    rules:
      - alert: "HoldfastEventLoopLate"
        expr: "instance:holdfast_event_loop_lag_seconds:p99_5m > 0.1"
        for: "5m"
        labels:
          severity: "warning"
          component: "performance"
        annotations:
          summary: "Requests to {{ $labels.instance }} wait {{ $value | humanizeDuration }} (p99) to be looked at"
          description: "The thread that serves is busy with long commands, or the machine has no time for it."
          runbook_url: "docs/runbook.md#holdfasteventlooplate"
      - alert: "HoldfastGarbageCollectionSlow"
        expr: "instance:holdfast_gc_pause_seconds:p99_5m > 0.1"
        for: "10m"
        labels:
          severity: "warning"
          component: "performance"
        annotations:
          summary: "Garbage collections of {{ $labels.instance }} take {{ $value | humanizeDuration }} (p99)"
          description: "The JavaScript heap is larger than it should be, or the machine is swapping."
          runbook_url: "docs/runbook.md#holdfastgarbagecollectionslow"
      - alert: "HoldfastSlowCommands"
        expr: |-
          rate(redis_slowlog_last_id[5m]) > 1
          and on (namespace, job, instance) holdfast_build_info
        for: "10m"
        labels:
          severity: "info"
          component: "performance"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} logs {{ $value | humanize }} slow commands per second"
          description: "Each holds up all other clients while it runs."
          runbook_url: "docs/runbook.md#holdfastslowcommands"
  - name: "holdfast-replication"
    rules:
      - alert: "HoldfastReplicaLinkDown"
        expr: |-
          redis_master_link_up == 0
          and on (namespace, job, instance) holdfast_build_info
        for: "2m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "The replica {{ $labels.instance }} of {{ $labels.job }} has no link to its primary"
          description: "It serves old data or none, and is no good candidate for a failover."
          runbook_url: "docs/runbook.md#holdfastreplicalinkdown"
      - alert: "HoldfastReplicaDiverged"
        expr: "max_over_time(holdfast_replica_diverged[5m]) == 1"
        for: "0m"
        labels:
          severity: "critical"
          component: "replication"
        annotations:
          summary: "The replica {{ $labels.instance }} of {{ $labels.job }} could not apply {{ $labels.command }}"
          description: "Until a full sync succeeds, it acknowledges nothing and cannot be promoted."
          runbook_url: "docs/runbook.md#holdfastreplicadiverged"
      - alert: "HoldfastDataDiffers"
        expr: "holdfast_condition{code=\"data-differs\"} == 1"
        for: "0m"
        labels:
          severity: "critical"
          component: "replication"
        annotations:
          summary: "The data of {{ $labels.instance }} of {{ $labels.job }} differs from that of the others"
          description: "It may answer with wrong values. \"holdfast verify\" names the keys."
          runbook_url: "docs/runbook.md#holdfastdatadiffers"
      - alert: "HoldfastConfigDiffers"
        expr: "holdfast_config_differs == 1"
        for: "15m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "The {{ $labels.kind }} {{ $labels.name }} differs on {{ $labels.instance }} of {{ $labels.job }}"
          description: "After a failover, or on another shard, clients meet other users, passwords or limits."
          runbook_url: "docs/runbook.md#holdfastconfigdiffers"
      - alert: "HoldfastReplicaDivergesOften"
        expr: "increase(holdfast_replica_divergences_total[1h]) > 2.5"
        for: "0m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "The replica {{ $labels.instance }} of {{ $labels.job }} diverges again and again"
          description: "Full syncs repair it, but the primary goes on sending what it cannot apply."
          runbook_url: "docs/runbook.md#holdfastreplicadivergesoften"
      - alert: "HoldfastReplicaSyncStuck"
        expr: |-
          redis_master_sync_in_progress == 1
          and on (namespace, job, instance) holdfast_build_info
        for: "15m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "The replica {{ $labels.instance }} of {{ $labels.job }} has been in a full sync for 15 minutes"
          description: "The sync starts again and again, or the network is too slow for the data."
          runbook_url: "docs/runbook.md#holdfastreplicasyncstuck"
      - alert: "HoldfastReplicaLag"
        expr: "holdfast_replication_lag_seconds > 10"
        for: "1m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "The replica {{ $labels.slave_ip }}:{{ $labels.slave_port }} last acknowledged {{ $value }} seconds ago"
          description: "A failover to it would lose what was written since."
          runbook_url: "docs/runbook.md#holdfastreplicalag"
      - alert: "HoldfastReplicaBehind"
        expr: "instance:holdfast_replication_lag_bytes:max > 0.5 * redis_replication_backlog_bytes"
        for: "2m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "A replica of {{ $labels.instance }} is {{ $value | humanize1024 }}B behind"
          description: "More than half of the backlog: if its link breaks now it may need a full sync."
          runbook_url: "docs/runbook.md#holdfastreplicabehind"
      - alert: "HoldfastNoReplica"
        expr: |-
          redis_connected_slaves == 0
          and on (namespace, job, instance) holdfast_build_info
          and on (namespace, job, instance) redis_instance_info{role="master"}
          unless on (namespace, job, instance) holdfast_cluster_node_info
        for: "5m"
        labels:
          severity: "critical"
          component: "replication"
        annotations:
          summary: "The primary {{ $labels.instance }} of {{ $labels.job }} has no replica"
          description: "All data is on one machine, and there is nothing to fail over to."
          runbook_url: "docs/runbook.md#holdfastnoreplica"
      - alert: "HoldfastBacklogShort"
        expr: |-
          holdfast_backlog_coverage_seconds < 60
          and on (namespace, job, instance) redis_instance_info{role="master"}
        for: "10m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "The backlog of {{ $labels.instance }} covers {{ $value | humanizeDuration }} of writes"
          description: "A replica that is away for longer, as in a restart, needs a full sync."
          runbook_url: "docs/runbook.md#holdfastbacklogshort"
      - alert: "HoldfastFullSyncs"
        expr: |-
          increase(redis_replica_resyncs_full[1h]) > 3
          and on (namespace, job, instance) holdfast_build_info
        for: "0m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} gave {{ $value | humanize }} full syncs within an hour"
          description: "Replicas that could have resumed start from nothing: the backlog is too small or links break."
          runbook_url: "docs/runbook.md#holdfastfullsyncs"
      - alert: "HoldfastOutputBufferDrops"
        expr: "increase(holdfast_output_buffer_drops_total[10m]) > 0"
        for: "0m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} dropped {{ $labels.class }} clients"
          description: "They did not take their replies as fast as they were made, up to client-output-buffer-limit."
          runbook_url: "docs/runbook.md#holdfastoutputbufferdrops"
  - name: "holdfast-quorum-writes"
    rules:
      - alert: "HoldfastNoLeader"
        expr: |-
          max by (namespace, job, shard_id) (holdfast_quorum_lease_seconds * on (namespace, job, instance) group_left (shard_id) instance:holdfast_shard:info) == 0
          and on (namespace, job, shard_id) max by (namespace, job, shard_id) (holdfast_quorum_members * on (namespace, job, instance) group_left (shard_id) instance:holdfast_shard:info) > 0
        for: "30s"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "The sync set of {{ $labels.job }}{{ with $labels.shard_id }} (shard {{ . }}){{ end }} has no leader"
          description: "Requests get NOREPLICAS: most members are down, cut off, or may have lost writes."
          runbook_url: "docs/runbook.md#holdfastnoleader"
      - alert: "HoldfastNoSyncSet"
        expr: "max by (namespace, job, shard_id) (holdfast_quorum_members * on (namespace, job, instance) group_left (shard_id) instance:holdfast_shard:info) == 0"
        for: "15m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.shard_id }} (shard {{ . }}){{ end }} is set to quorum writes, but has no sync set"
          description: "Writes are still asynchronous (pending), or refused (forming)."
          runbook_url: "docs/runbook.md#holdfastnosyncset"
      - alert: "HoldfastMemberDown"
        expr: "holdfast_quorum_members_online < holdfast_quorum_members"
        for: "2m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "Only {{ $value }} members of the sync set of {{ $labels.job }} confirm writes"
          description: "With three members, the next failure stops the writes."
          runbook_url: "docs/runbook.md#holdfastmemberdown"
      - alert: "HoldfastMemberNotIntact"
        expr: |-
          holdfast_quorum_intact == 0
          and on (namespace, job, instance) holdfast_quorum_members > 0
        for: "5m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} does not count in elections"
          description: "It may have lost writes that it had confirmed, and has not caught up with a leader."
          runbook_url: "docs/runbook.md#holdfastmembernotintact"
      - alert: "HoldfastQuorumSlow"
        expr: "rate(holdfast_quorum_wait_seconds_total[5m]) / rate(holdfast_quorum_waits_total[5m]) > 0.05"
        for: "10m"
        labels:
          severity: "warning"
          component: "performance"
        annotations:
          summary: "Replies of {{ $labels.instance }} wait {{ $value | humanizeDuration }} for a majority"
          description: "The network to most members is slow, or they are busy, or their disks are slow."
          runbook_url: "docs/runbook.md#holdfastquorumslow"
      - alert: "HoldfastUnconfirmedRequests"
        expr: "increase(holdfast_quorum_closed_connections_total[5m]) > 0"
        for: "0m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} closed connections that waited for a majority"
          description: "Their clients do not know whether their last writes were applied."
          runbook_url: "docs/runbook.md#holdfastunconfirmedrequests"
      - alert: "HoldfastLossAccepted"
        expr: "time() - holdfast_quorum_loss_accepted_timestamp_seconds < 3600"
        for: "0m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "{{ $labels.job }} goes on with the data of {{ $labels.instance }}"
          description: "An operator has sent QUORUM ACCEPT-LOSS. Acknowledged writes may be missing."
          runbook_url: "docs/runbook.md#holdfastlossaccepted"
  - name: "holdfast-sentinel"
    rules:
      - alert: "HoldfastPrimaryDown"
        expr: |-
          redis_sentinel_master_status == 0
          and on (namespace, job, instance) holdfast_build_info
        for: "30s"
        labels:
          severity: "critical"
          component: "sentinel"
        annotations:
          summary: "{{ $labels.instance }} sees {{ $labels.master_name }} at {{ $labels.master_address }} as {{ $labels.master_status }}"
          description: "A failover should have ended this by now; look for why none is led, or none succeeds."
          runbook_url: "docs/runbook.md#holdfastprimarydown"
      - alert: "HoldfastQuorumLost"
        expr: "namespace_job_master:holdfast_ckquorum:min == 0"
        for: "1m"
        labels:
          severity: "critical"
          component: "sentinel"
        annotations:
          summary: "No failover of {{ $labels.master_name }} could be authorised"
          description: "Too few sentinels are usable, as at least one of them sees it: a primary that dies stays dead."
          runbook_url: "docs/runbook.md#holdfastquorumlost"
      - alert: "HoldfastSentinelMissing"
        expr: |-
          redis_sentinel_master_ok_sentinels < redis_sentinel_master_sentinels
          and on (namespace, job, instance) holdfast_build_info
        for: "5m"
        labels:
          severity: "warning"
          component: "sentinel"
        annotations:
          summary: "{{ $labels.instance }} misses sentinels of {{ $labels.master_name }}: {{ $value }} are not down"
          description: "One more that goes may cost the quorum."
          runbook_url: "docs/runbook.md#holdfastsentinelmissing"
      - alert: "HoldfastSentinelSeesReplicaDown"
        expr: |-
          redis_sentinel_master_ok_slaves < redis_sentinel_master_slaves
          and on (namespace, job, instance) holdfast_build_info
        for: "5m"
        labels:
          severity: "warning"
          component: "sentinel"
        annotations:
          summary: "{{ $labels.instance }} misses replicas of {{ $labels.master_name }}: {{ $value }} are not down"
          description: "A replica is away; or it is gone for good and the sentinels still wait for it."
          runbook_url: "docs/runbook.md#holdfastsentinelseesreplicadown"
      - alert: "HoldfastSentinelsDisagree"
        expr: "namespace_job_master:holdfast_primary_addresses:count > 1"
        for: "1m"
        labels:
          severity: "critical"
          component: "sentinel"
        annotations:
          summary: "Sentinels name {{ $value }} primaries for {{ $labels.master_name }}"
          description: "Clients are sent to one or the other, by the sentinel that they happen to ask."
          runbook_url: "docs/runbook.md#holdfastsentinelsdisagree"
      - alert: "HoldfastSentinelTilt"
        expr: |-
          redis_sentinel_tilt == 1
          and on (namespace, job, instance) holdfast_build_info
        for: "1m"
        labels:
          severity: "warning"
          component: "sentinel"
        annotations:
          summary: "The sentinel {{ $labels.instance }} is in TILT"
          description: "Its clock jumped or it was not given time: it watches, but takes no part in failovers."
          runbook_url: "docs/runbook.md#holdfastsentineltilt"
      - alert: "HoldfastFailover"
        expr: "max by (namespace, job, master_name) (increase(holdfast_sentinel_switches_total[10m])) > 0"
        for: "0m"
        labels:
          severity: "info"
          component: "sentinel"
        annotations:
          summary: "{{ $labels.master_name }} has another primary"
          description: "A failover, planned or not, took place within the last ten minutes."
          runbook_url: "docs/runbook.md#holdfastfailover"
      - alert: "HoldfastFailoversRepeated"
        expr: "max by (namespace, job, master_name) (increase(holdfast_sentinel_switches_total[1h])) > 2.5"
        for: "0m"
        labels:
          severity: "warning"
          component: "sentinel"
        annotations:
          summary: "{{ $labels.master_name }} changed its primary {{ $value | humanize }} times within an hour"
          description: "Primaries are taken for down again and again; each change costs clients their connections."
          runbook_url: "docs/runbook.md#holdfastfailoversrepeated"
      - alert: "HoldfastFailoverFailed"
        expr: "increase(holdfast_failovers_total{outcome!=\"done\"}[15m]) > 0"
        for: "0m"
        labels:
          severity: "warning"
          component: "sentinel"
        annotations:
          summary: "A failover of {{ $labels.master_name }} ended as {{ $labels.outcome }}"
          description: "The sentinel that led it could not complete it; it is tried again after failover-timeout."
          runbook_url: "docs/runbook.md#holdfastfailoverfailed"
  - name: "holdfast-cluster"
    rules:
      - alert: "HoldfastClusterDown"
        expr: "min by (namespace, job) (redis_cluster_state and on (namespace, job, instance) holdfast_cluster_slots_owned > 0) == 0"
        for: "30s"
        labels:
          severity: "critical"
          component: "cluster"
        annotations:
          summary: "The cluster {{ $labels.job }} is down"
          description: "Primaries answer CLUSTERDOWN: they reach no majority, or a slot has no working owner."
          runbook_url: "docs/runbook.md#holdfastclusterdown"
      - alert: "HoldfastShardDown"
        expr: "min by (namespace, job) ((redis_cluster_slots_assigned > 0) - redis_cluster_slots_ok and on (namespace, job, instance) holdfast_cluster_node_info) > 0"
        for: "30s"
        labels:
          severity: "critical"
          component: "cluster"
        annotations:
          summary: "{{ $value }} slots of {{ $labels.job }} have no working primary"
          description: "Their keys cannot be reached. A failover should have ended this by now."
          runbook_url: "docs/runbook.md#holdfastsharddown"
      - alert: "HoldfastSlotsUnassigned"
        expr: "16384 - max by (namespace, job) (redis_cluster_slots_assigned and on (namespace, job, instance) holdfast_cluster_node_info) > 0"
        for: "2m"
        labels:
          severity: "critical"
          component: "cluster"
        annotations:
          summary: "{{ $value }} slots of {{ $labels.job }} have no owner"
          description: "Their keys can be neither read nor written, and by default no others either."
          runbook_url: "docs/runbook.md#holdfastslotsunassigned"
      - alert: "HoldfastSlotsWithoutReplica"
        expr: |-
          holdfast_cluster_slots_owned > 0
          and on (namespace, job, instance) redis_connected_slaves == 0
        for: "5m"
        labels:
          severity: "critical"
          component: "cluster"
        annotations:
          summary: "The {{ $value }} slots of {{ $labels.instance }} of {{ $labels.job }} have no replica"
          description: "Their data is on one machine, and there is nothing to fail over to."
          runbook_url: "docs/runbook.md#holdfastslotswithoutreplica"
      - alert: "HoldfastClusterNodeFailed"
        expr: "max by (namespace, job) (redis_cluster_nodes_fail and on (namespace, job, instance) holdfast_cluster_node_info) > 0"
        for: "5m"
        labels:
          severity: "warning"
          component: "cluster"
        annotations:
          summary: "{{ $value }} nodes of {{ $labels.job }} have failed"
          description: "A node is away; or it is gone for good and the others still wait for it."
          runbook_url: "docs/runbook.md#holdfastclusternodefailed"
      - alert: "HoldfastClusterViewsDiffer"
        expr: |-
          max by (namespace, job) (redis_cluster_known_nodes and on (namespace, job, instance) holdfast_cluster_node_info)
          - min by (namespace, job) (redis_cluster_known_nodes and on (namespace, job, instance) holdfast_cluster_node_info) > 0
        for: "10m"
        labels:
          severity: "warning"
          component: "cluster"
        annotations:
          summary: "Some nodes of {{ $labels.job }} know {{ $value }} nodes fewer than others"
          description: "A node has not joined the cluster, or only some have forgotten one."
          runbook_url: "docs/runbook.md#holdfastclusterviewsdiffer"
      - alert: "HoldfastSlotLeftOpen"
        expr: |-
          holdfast_cluster_open_slots > 0
          and on (namespace, job, instance) changes(holdfast_cluster_slots_owned[5m]) == 0
        for: "10m"
        labels:
          severity: "warning"
          component: "cluster"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has {{ $value }} slots left {{ $labels.direction }}"
          description: "A resharding was interrupted. Requests with several keys of such a slot may get TRYAGAIN."
          runbook_url: "docs/runbook.md#holdfastslotleftopen"
      - alert: "HoldfastMigrationFailed"
        expr: "increase(holdfast_cluster_migrations_ended_total{operation=\"export\",outcome=\"failed\"}[15m]) > 0"
        for: "0m"
        labels:
          severity: "warning"
          component: "cluster"
        annotations:
          summary: "A slot migration from {{ $labels.instance }} of {{ $labels.job }} has failed"
          description: "It was rolled back, so nothing is lost, but the slots have not moved."
          runbook_url: "docs/runbook.md#holdfastmigrationfailed"
      - alert: "HoldfastMigrationStuck"
        expr: |-
          holdfast_cluster_migrations{operation="export"} > 0
          and on (namespace, job, instance) changes(holdfast_cluster_slots_owned[5m]) == 0
        for: "55m"
        labels:
          severity: "warning"
          component: "cluster"
        annotations:
          summary: "A slot migration from {{ $labels.instance }} of {{ $labels.job }} has run for an hour"
          description: "The target does not catch up, and holds a second copy of the keys meanwhile."
          runbook_url: "docs/runbook.md#holdfastmigrationstuck"
      - alert: "HoldfastShardFailover"
        expr: |-
          holdfast_cluster_slots_owned > 0
          and on (namespace, job, instance) last_over_time(redis_instance_info{role="slave"}[10m])
        for: "0m"
        labels:
          severity: "info"
          component: "cluster"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has become the primary of its shard"
          description: "A failover, planned or not, took place within the last ten minutes."
          runbook_url: "docs/runbook.md#holdfastshardfailover"
  - name: "holdfast-persistence"
    rules:
      - alert: "HoldfastDamageFound"
        expr: "(holdfast_damage_unrepaired > 0 or increase(holdfast_damage_found_total[1h]) > 0 or (holdfast_damage_found_total and redis_uptime_in_seconds < 3600)) > 0"
        for: "0m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has found a damaged file"
          description: "Its disk is suspect, even if the file has been repaired."
          runbook_url: "docs/runbook.md#holdfastdamagefound"
      - alert: "HoldfastSaveFailed"
        expr: |-
          redis_rdb_last_bgsave_status == 0
          and on (namespace, job, instance) holdfast_build_info
        for: "1m"
        labels:
          severity: "critical"
          component: "persistence"
        annotations:
          summary: "The last save of {{ $labels.instance }} of {{ $labels.job }} failed"
          description: "With stop-writes-on-bgsave-error, as is the default, writes are refused until one succeeds."
          runbook_url: "docs/runbook.md#holdfastsavefailed"
      - alert: "HoldfastSaveOverdue"
        expr: |-
          time() - redis_rdb_last_save_timestamp_seconds > 86400
          and on (namespace, job, instance) holdfast_build_info
          and on (namespace, job, instance) redis_rdb_changes_since_last_save > 0
          and on (namespace, job, instance) redis_aof_enabled == 0
        for: "10m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has not been saved for {{ $value | humanizeDuration }}"
          description: "It keeps no append only file either: a restart loses all that was written since."
          runbook_url: "docs/runbook.md#holdfastsaveoverdue"
      - alert: "HoldfastAppendFailed"
        expr: |-
          redis_aof_last_write_status == 0
          and on (namespace, job, instance) holdfast_build_info
        for: "0m"
        labels:
          severity: "critical"
          component: "persistence"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} cannot write its append only file"
          description: "Writes are refused until it can; mostly the disk is full."
          runbook_url: "docs/runbook.md#holdfastappendfailed"
      - alert: "HoldfastBackupFailing"
        expr: "holdfast_backup_status == 0"
        for: "2m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "The backups of {{ $labels.instance }} of {{ $labels.job }} fail"
          description: "Clients are served. INFO persistence and holdfast status name the cause."
          runbook_url: "docs/runbook.md#holdfastbackupfailing"
      - alert: "HoldfastBackupBehind"
        expr: "holdfast_backup_age_seconds > 900"
        for: "1m"
        labels:
          severity: "critical"
          component: "persistence"
        annotations:
          summary: "The backups of {{ $labels.job }} lack the last {{ $value | humanizeDuration }}"
          description: "The writes of that time cannot be restored."
          runbook_url: "docs/runbook.md#holdfastbackupbehind"
      - alert: "HoldfastBackupGap"
        expr: |-
          time() - (holdfast_backup_last_gap_timestamp_seconds > 0) < 3600
          and on (namespace, job, instance) holdfast_backup_age_seconds
        for: "0m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "The backups of {{ $labels.job }} have a new gap"
          description: "The moments in it cannot be restored. holdfast backups lists those that can."
          runbook_url: "docs/runbook.md#holdfastbackupgap"
      - alert: "HoldfastBackupWindowShort"
        expr: "holdfast_backup_window_short == 1"
        for: "1m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "The backups of {{ $labels.job }} do not go back as far as backup-retention asks"
          description: "Older history was deleted to stay within backup-max-size."
          runbook_url: "docs/runbook.md#holdfastbackupwindowshort"
      - alert: "HoldfastFsyncSlow"
        expr: "instance:holdfast_fsync_seconds:p99_5m > 0.25"
        for: "10m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "Fsyncs of {{ $labels.instance }} take {{ $value | humanizeDuration }} (p99)"
          description: "A crash of the machine loses more than a second; with appendfsync always every write waits so long."
          runbook_url: "docs/runbook.md#holdfastfsyncslow"
      - alert: "HoldfastFsyncDelayed"
        expr: |-
          increase(redis_aof_delayed_fsync[10m]) > 3
          and on (namespace, job, instance) holdfast_build_info
        for: "0m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "Fsyncs of {{ $labels.instance }} of {{ $labels.job }} wait for earlier ones"
          description: "The disk does not keep up with what is written."
          runbook_url: "docs/runbook.md#holdfastfsyncdelayed"
      - alert: "HoldfastSnapshotPause"
        expr: "instance:holdfast_snapshot_start_seconds:p99_1h > 0.02"
        for: "0m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "Snapshots stop {{ $labels.instance }} for {{ $value | humanizeDuration }} (p99)"
          description: "A snapshot starts without a fork and should take a millisecond or two."
          runbook_url: "docs/runbook.md#holdfastsnapshotpause"
  - name: "holdfast-memory"
    rules:
      - alert: "HoldfastMemoryNearLimit"
        expr: |-
          instance:holdfast_memory_used:ratio > 0.9
          and on (namespace, job, instance) redis_instance_info{maxmemory_policy="noeviction"}
        for: "5m"
        labels:
          severity: "critical"
          component: "memory"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} uses {{ $value | humanizePercentage }} of its maxmemory"
          description: "Its policy is noeviction: at 100% writes are answered with OOM."
          runbook_url: "docs/runbook.md#holdfastmemorynearlimit"
      - alert: "HoldfastEvicting"
        expr: "instance:holdfast_evicted_keys:rate5m > 100"
        for: "10m"
        labels:
          severity: "warning"
          component: "memory"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} evicts {{ $value | humanize }} keys per second"
          description: "The data that is in use does not fit in maxmemory; what is evicted must be fetched again."
          runbook_url: "docs/runbook.md#holdfastevicting"
      - alert: "HoldfastHitRatioLow"
        expr: |-
          instance:holdfast_hits:ratio_rate5m < 0.5
          and on (namespace, job, instance) instance:holdfast_evicted_keys:rate5m > 0
        for: "30m"
        labels:
          severity: "info"
          component: "memory"
        annotations:
          summary: "Only {{ $value | humanizePercentage }} of look-ups at {{ $labels.instance }} find their key"
          description: "It evicts as well: as a cache it is too small."
          runbook_url: "docs/runbook.md#holdfasthitratiolow"
      - alert: "HoldfastMemoryFragmented"
        expr: |-
          redis_mem_fragmentation_ratio > 1.6
          and on (namespace, job, instance) holdfast_build_info
          and on (namespace, job, instance) redis_memory_used_bytes > 268435456
        for: "30m"
        labels:
          severity: "warning"
          component: "memory"
        annotations:
          summary: "Memory of {{ $labels.instance }} is {{ $value | humanize }} times what its data needs"
          description: "Pages are half empty after much was deleted or changed its size."
          runbook_url: "docs/runbook.md#holdfastmemoryfragmented"
      - alert: "HoldfastMachineMemoryLow"
        expr: "redis_memory_used_rss_bytes / holdfast_memory_limit_bytes > 0.85"
        for: "5m"
        labels:
          severity: "critical"
          component: "memory"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} takes {{ $value | humanizePercentage }} of its memory limit"
          description: "The system may kill it for lack of memory, or swap, which is as bad."
          runbook_url: "docs/runbook.md#holdfastmachinememorylow"
