# Written by `npm run grafana` from grafana/source; edit that.
groups:
  - name: "holdfast-conditions"
    rules:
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
      - alert: "HoldfastWritesPaused"
        expr: "holdfast_condition{code=~\"paused|writes-paused\"} == 1"
        for: "1m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "{{ if eq $labels.code \"paused\" }}All commands are paused{{ end }}{{ if eq $labels.code \"writes-paused\" }}Writes are paused{{ end }}: {{ $labels.instance }} of {{ $labels.job }}"
          description: "{{ if eq $labels.code \"paused\" }}It ends with the timeout of CLIENT PAUSE.{{ end }}{{ if eq $labels.code \"writes-paused\" }}Unless a failover is under way, run \"holdfast cli <server> client unpause\".{{ end }}"
          runbook_url: "docs/runbook.md#holdfastwritespaused"
      - alert: "HoldfastAppendFailed"
        expr: "holdfast_condition{code=\"aof-failed\"} == 1"
        for: "0m"
        labels:
          severity: "critical"
          component: "persistence"
        annotations:
          summary: "The append only file cannot be written: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Free or repair the disk."
          runbook_url: "docs/runbook.md#holdfastappendfailed"
      - alert: "HoldfastSaveFailed"
        expr: "holdfast_condition{code=\"save-failed\"} == 1"
        for: "1m"
        labels:
          severity: "critical"
          component: "persistence"
        annotations:
          summary: "The last save failed: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Free or repair the disk, and run \"holdfast cli <server> bgsave\"."
          runbook_url: "docs/runbook.md#holdfastsavefailed"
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
      - alert: "HoldfastDataDiffers"
        expr: "holdfast_condition{code=\"data-differs\"} == 1"
        for: "0m"
        labels:
          severity: "critical"
          component: "replication"
        annotations:
          summary: "A server's data differs from that of the others: {{ $labels.instance }} of {{ $labels.job }}"
          description: "\"holdfast verify\" names the keys, and \"holdfast verify --repair\" gives it the data of the majority."
          runbook_url: "docs/runbook.md#holdfastdatadiffers"
      - alert: "HoldfastReplicaSyncStuck"
        expr: "holdfast_condition{code=\"syncing\"} == 1"
        for: "15m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "A replica is in a full sync: {{ $labels.instance }} of {{ $labels.job }}"
          description: "It ends by itself."
          runbook_url: "docs/runbook.md#holdfastreplicasyncstuck"
      - alert: "HoldfastReplicaLinkDown"
        expr: "holdfast_condition{code=~\"link-down|sync-refused\"} == 1"
        for: "2m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "{{ if eq $labels.code \"link-down\" }}A replica has no link to its primary{{ end }}{{ if eq $labels.code \"sync-refused\" }}A replica cannot load its primary's data{{ end }}: {{ $labels.instance }} of {{ $labels.job }}"
          description: "{{ if eq $labels.code \"link-down\" }}Its log says why.{{ end }}{{ if eq $labels.code \"sync-refused\" }}Its log says why.{{ end }}"
          runbook_url: "docs/runbook.md#holdfastreplicalinkdown"
      - alert: "HoldfastMemberNotIntact"
        expr: "holdfast_condition{code=\"not-intact\"} == 1"
        for: "5m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "A member does not count in elections: {{ $labels.instance }} of {{ $labels.job }}"
          description: "That ends when it has caught up with the leader."
          runbook_url: "docs/runbook.md#holdfastmembernotintact"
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
      - alert: "HoldfastMemberDown"
        expr: "holdfast_condition{code=\"member-missing\"} == 1"
        for: "2m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "The sync set is not complete: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Restart no other member until it is back."
          runbook_url: "docs/runbook.md#holdfastmemberdown"
      - alert: "HoldfastSyncSetTrouble"
        expr: "holdfast_condition{code=\"sync-set-trouble\"} == 1"
        for: "15m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "The sync set is in trouble: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Remove the cause that quorum_trouble in INFO quorum names."
          runbook_url: "docs/runbook.md#holdfastsyncsettrouble"
      - alert: "HoldfastCertificateExpiring"
        expr: "holdfast_condition{code=\"certificate-expiring\"} == 1"
        for: "5m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "A certificate expires soon: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Replace the file, which is read within a minute. For a deployment from init, \"holdfast init --renew --hosts <all>\" makes new ones."
          runbook_url: "docs/runbook.md#holdfastcertificateexpiring"
      - alert: "HoldfastBackupFailing"
        expr: "holdfast_condition{code=\"backup-failing\"} == 1"
        for: "2m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "Backups fail: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Repair the backup store, or the connection to it."
          runbook_url: "docs/runbook.md#holdfastbackupfailing"
      - alert: "HoldfastBackupGap"
        expr: "holdfast_condition{code=\"backup-gap\"} == 1"
        for: "0m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "Backups got a gap in the last hour: {{ $labels.instance }} of {{ $labels.job }}"
          description: "\"holdfast backups\" lists what can be restored."
          runbook_url: "docs/runbook.md#holdfastbackupgap"
      - alert: "HoldfastBackupWindowShort"
        expr: "holdfast_condition{code=\"backup-window-short\"} == 1"
        for: "1m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "Backups do not go back far enough: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Raise backup-max-size or, if it is auto, free their disk; or lower backup-retention."
          runbook_url: "docs/runbook.md#holdfastbackupwindowshort"
      - alert: "HoldfastWebhookFailing"
        expr: "holdfast_condition{code=\"webhook-failing\"} == 1"
        for: "5m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "The webhook fails: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Repair its receiver, or correct journal-webhook. Events wait for a day."
          runbook_url: "docs/runbook.md#holdfastwebhookfailing"
      - alert: "HoldfastSiteStopped"
        expr: "holdfast_condition{code=\"site-stopped\"} == 1"
        for: "1m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "This site has stopped: {{ $labels.instance }} of {{ $labels.job }}"
          description: "If it was detached, see \"holdfast site status\". Otherwise run \"holdfast site rejoin\"."
          runbook_url: "docs/runbook.md#holdfastsitestopped"
      - alert: "HoldfastSiteSwitchStuck"
        expr: "holdfast_condition{code=\"site-switching\"} == 1"
        for: "1m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "The sites are changing their roles: {{ $labels.instance }} of {{ $labels.job }}"
          description: "It ends by itself when most servers of the next active site run. See \"holdfast site status\"."
          runbook_url: "docs/runbook.md#holdfastsiteswitchstuck"
      - alert: "HoldfastSiteWaiting"
        expr: "holdfast_condition{code=\"site-waiting\"} == 1"
        for: "1m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "This site waits for word from the other: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Start the other site. If it is gone or was not promoted, run \"holdfast site promote --force\" here."
          runbook_url: "docs/runbook.md#holdfastsitewaiting"
      - alert: "HoldfastActiveSiteSilent"
        expr: "holdfast_condition{code=\"active-site-silent\"} == 1"
        for: "1m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "The active site has no primary, or is cut off: {{ $labels.instance }} of {{ $labels.job }}"
          description: "If that site is gone, \"holdfast site promote\" says what taking over would lose."
          runbook_url: "docs/runbook.md#holdfastactivesitesilent"
      - alert: "HoldfastStandbyBehind"
        expr: "holdfast_condition{code=\"standby-behind\"} == 1"
        for: "2m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "The standby is behind: {{ $labels.instance }} of {{ $labels.job }}"
          description: "A forced promotion would lose the writes that it lacks. \"holdfast site status\" shows its servers."
          runbook_url: "docs/runbook.md#holdfaststandbybehind"
      - alert: "HoldfastDiskFull"
        expr: "holdfast_condition{code=\"disk-full\"} == 1"
        for: "1m"
        labels:
          severity: "critical"
          component: "persistence"
        annotations:
          summary: "A disk is full: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Enlarge the disk, or delete other files on it."
          runbook_url: "docs/runbook.md#holdfastdiskfull"
      - alert: "HoldfastDiskLow"
        expr: "holdfast_condition{code=~\"disk-low|backup-disk-low\"} == 1"
        for: "5m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "{{ if eq $labels.code \"disk-low\" }}A disk is nearly full{{ end }}{{ if eq $labels.code \"backup-disk-low\" }}The disk of the backups is nearly full{{ end }}: {{ $labels.instance }} of {{ $labels.job }}"
          description: "{{ if eq $labels.code \"disk-low\" }}Enlarge the disk, or delete other files on it.{{ end }}{{ if eq $labels.code \"backup-disk-low\" }}Enlarge it, or lower backup-max-size or backup-retention.{{ end }}"
          runbook_url: "docs/runbook.md#holdfastdisklow"
      - alert: "HoldfastMemoryNearLimit"
        expr: "holdfast_condition{code=\"memory-low\"} == 1"
        for: "5m"
        labels:
          severity: "critical"
          component: "memory"
        annotations:
          summary: "The memory is nearly full: {{ $labels.instance }} of {{ $labels.job }}"
          description: "At the limit, writes get OOM. Delete keys, or run \"holdfast config set maxmemory <more>\"."
          runbook_url: "docs/runbook.md#holdfastmemorynearlimit"
      - alert: "HoldfastMachineMemoryLow"
        expr: "holdfast_condition{code=\"machine-memory-low\"} == 1"
        for: "5m"
        labels:
          severity: "critical"
          component: "memory"
        annotations:
          summary: "A host or container is nearly out of memory: {{ $labels.instance }} of {{ $labels.job }}"
          description: "The system may kill the server. Give it more memory, or lower maxmemory."
          runbook_url: "docs/runbook.md#holdfastmachinememorylow"
      - alert: "HoldfastClientsNearLimit"
        expr: "holdfast_condition{code=\"clients-near-limit\"} == 1"
        for: "5m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "Few connections are left: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Look for a leak in CLIENT LIST, or raise maxclients and the limit on open files."
          runbook_url: "docs/runbook.md#holdfastclientsnearlimit"
      - alert: "HoldfastSlowClients"
        expr: "holdfast_condition{code=\"slow-clients\"} == 1"
        for: "5m"
        labels:
          severity: "warning"
          component: "performance"
        annotations:
          summary: "Clients do not read what they are sent: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Make them read or unsubscribe, or raise client-buffer-budget. No key is evicted for them."
          runbook_url: "docs/runbook.md#holdfastslowclients"
      - alert: "HoldfastCpuStarved"
        expr: "holdfast_condition{code=\"cpu-starved\"} == 1"
        for: "10m"
        labels:
          severity: "warning"
          component: "performance"
        annotations:
          summary: "A host is short of CPU: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Every command is slower for it. Move other work off the host, or raise its CPU limit."
          runbook_url: "docs/runbook.md#holdfastcpustarved"
      - alert: "HoldfastQuorumSlow"
        expr: "holdfast_condition{code=\"quorum-slow\"} == 1"
        for: "10m"
        labels:
          severity: "warning"
          component: "performance"
        annotations:
          summary: "Replies wait long for a majority: {{ $labels.instance }} of {{ $labels.job }}"
          description: "Look for replicas that are busy, or have a slow disk or network."
          runbook_url: "docs/runbook.md#holdfastquorumslow"
      - alert: "HoldfastSentinelTilt"
        expr: "holdfast_condition{code=\"tilt\"} == 1"
        for: "1m"
        labels:
          severity: "warning"
          component: "sentinel"
        annotations:
          summary: "A sentinel is in TILT: {{ $labels.instance }} of {{ $labels.job }}"
          description: "It acts again 2.5 s after its machine has last stalled, or 30 s without quorum writes."
          runbook_url: "docs/runbook.md#holdfastsentineltilt"
      - alert: "HoldfastHostDown"
        expr: "avg by (namespace, job, master_name, code) (holdfast_deployment_condition{code=\"host-down\"}) >= 0.5"
        for: "1m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "A host is down: {{ with $labels.master_name }}{{ . }} of {{ end }}{{ $labels.job }}"
          description: "Start it and its processes, or repair the network to it."
          runbook_url: "docs/runbook.md#holdfasthostdown"
      - alert: "HoldfastNobodyPromotable"
        expr: "avg by (namespace, job, master_name, code) (holdfast_deployment_condition{code=\"nobody-promotable\"}) >= 0.5"
        for: "5m"
        labels:
          severity: "critical"
          component: "replication"
        annotations:
          summary: "No replica could take over: {{ with $labels.master_name }}{{ . }} of {{ end }}{{ $labels.job }}"
          description: "At least one voter must be reachable, have the data, and have a replica-priority above 0."
          runbook_url: "docs/runbook.md#holdfastnobodypromotable"
      - alert: "HoldfastNoProxy"
        expr: |-
          avg by (namespace, job, master_name, code) (holdfast_deployment_condition{code="no-proxy"}) >= 0.5
          or label_replace(max by (namespace, job) (holdfast_proxy_primary_known) == 0, "code", "no-proxy", "", "")
        for: "1m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "No proxy is left: {{ with $labels.master_name }}{{ . }} of {{ end }}{{ $labels.job }}"
          description: "Start one; if one is running, its log says what it lacks."
          runbook_url: "docs/runbook.md#holdfastnoproxy"
      - alert: "HoldfastReplicaAstray"
        expr: "avg by (namespace, job, master_name, code) (holdfast_deployment_condition{code=~\"replica-errors|wrong-primary|backup-differs|backup-replaced\"}) >= 0.5"
        for: "5m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "{{ if eq $labels.code \"replica-errors\" }}A replica of Redis or Valkey has skipped commands{{ end }}{{ if eq $labels.code \"wrong-primary\" }}A server does not follow the primary{{ end }}{{ if eq $labels.code \"backup-differs\" }}A replica has another backup-to{{ end }}{{ if eq $labels.code \"backup-replaced\" }}A server has started from a backup that the others did not get{{ end }}: {{ with $labels.master_name }}{{ . }} of {{ end }}{{ $labels.job }}"
          description: "{{ if eq $labels.code \"replica-errors\" }}Its log names them, and CONFIG RESETSTAT clears the count.{{ end }}{{ if eq $labels.code \"wrong-primary\" }}If that lasts, send it REPLICAOF.{{ end }}{{ if eq $labels.code \"backup-differs\" }}Set the same backup-to on all servers.{{ end }}{{ if eq $labels.code \"backup-replaced\" }}\"holdfast restore --replace\" gives it to all; removing the file ends the warning.{{ end }}"
          runbook_url: "docs/runbook.md#holdfastreplicaastray"
      - alert: "HoldfastClockSkew"
        expr: |-
          avg by (namespace, job, master_name, code) (holdfast_deployment_condition{code="clock-skew"}) >= 0.5
          or max by (namespace, job) ((holdfast_time_seconds - timestamp(holdfast_time_seconds)) and on (namespace, job, instance) holdfast_cluster_node_info)
          - min by (namespace, job) ((holdfast_time_seconds - timestamp(holdfast_time_seconds)) and on (namespace, job, instance) holdfast_cluster_node_info) > 10
        for: "5m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "The servers' clocks differ: {{ with $labels.master_name }}{{ . }} of {{ end }}{{ $labels.job }}"
          description: "Synchronize the clocks of all hosts before the next failover; timedatectl shows whether NTP works."
          runbook_url: "docs/runbook.md#holdfastclockskew"
      - alert: "HoldfastProxyDown"
        expr: |-
          avg by (namespace, job, master_name, code) (holdfast_deployment_condition{code=~"proxy-down|proxy-unready|proxy-password"}) >= 0.5
          or label_replace(holdfast_proxy_sentinels_connected == 0, "code", "proxy-unready", "", "")
        for: "5m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "{{ if eq $labels.code \"proxy-down\" }}A proxy is missing{{ end }}{{ if eq $labels.code \"proxy-unready\" }}A proxy is not ready{{ end }}{{ if eq $labels.code \"proxy-password\" }}A proxy's password is no longer valid{{ end }}: {{ with $labels.master_name }}{{ . }} of {{ end }}{{ $labels.job }}"
          description: "{{ if eq $labels.code \"proxy-down\" }}Start it. If it is gone for good, run \"holdfast members replace <old> <new>\".{{ end }}{{ if eq $labels.code \"proxy-unready\" }}Its /readyz says why.{{ end }}{{ if eq $labels.code \"proxy-password\" }}Restart it with the present password.{{ end }}"
          runbook_url: "docs/runbook.md#holdfastproxydown"
      - alert: "HoldfastProxyFull"
        expr: "avg by (namespace, job, master_name, code) (holdfast_deployment_condition{code=~\"proxy-full|proxy-near-limit\"}) >= 0.5"
        for: "5m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "{{ if eq $labels.code \"proxy-full\" }}A proxy refuses new connections{{ end }}{{ if eq $labels.code \"proxy-near-limit\" }}A proxy has few connections left{{ end }}: {{ with $labels.master_name }}{{ . }} of {{ end }}{{ $labels.job }}"
          description: "{{ if eq $labels.code \"proxy-full\" }}Close idle connections, or restart it with a higher limit on open files and no maxclients of its own.{{ end }}{{ if eq $labels.code \"proxy-near-limit\" }}Close idle connections, or restart it with a higher limit on open files and no maxclients of its own.{{ end }}"
          runbook_url: "docs/runbook.md#holdfastproxyfull"
      - alert: "HoldfastFragile"
        expr: "avg by (namespace, job, master_name, code) (holdfast_deployment_condition{code=~\"fragile|single-point|single-zone\"}) >= 0.5"
        for: "5m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "{{ if eq $labels.code \"fragile\" }}Fewer hosts may fail than planned{{ end }}{{ if eq $labels.code \"single-point\" }}The loss of one host would stop the deployment{{ end }}{{ if eq $labels.code \"single-zone\" }}The loss of one zone would stop the deployment{{ end }}: {{ with $labels.master_name }}{{ . }} of {{ end }}{{ $labels.job }}"
          description: "{{ if eq $labels.code \"fragile\" }}Start the members that are down, or run \"holdfast members replace <old> <new>\".{{ end }}{{ if eq $labels.code \"single-point\" }}\"holdfast status\" names the setting or the placement that is at fault.{{ end }}{{ if eq $labels.code \"single-zone\" }}Spread the servers and the sentinels evenly over three zones, and the proxies over two or more.{{ end }}"
          runbook_url: "docs/runbook.md#holdfastfragile"
      - alert: "HoldfastMembersUnrecorded"
        expr: "avg by (namespace, job, master_name, code) (holdfast_deployment_condition{code=~\"not-recorded|not-a-member\"}) >= 0.5"
        for: "30m"
        labels:
          severity: "warning"
          component: "replication"
        annotations:
          summary: "{{ if eq $labels.code \"not-recorded\" }}The members are not recorded{{ end }}{{ if eq $labels.code \"not-a-member\" }}A process is not in the record{{ end }}: {{ with $labels.master_name }}{{ . }} of {{ end }}{{ $labels.job }}"
          description: "{{ if eq $labels.code \"not-recorded\" }}\"holdfast members found\" records those that run.{{ end }}{{ if eq $labels.code \"not-a-member\" }}If it was removed, stop it; otherwise run \"holdfast members add\" or \"holdfast members replace\".{{ end }}"
          runbook_url: "docs/runbook.md#holdfastmembersunrecorded"
      - alert: "HoldfastStranger"
        expr: "avg by (namespace, job, master_name, code) (holdfast_deployment_condition{code=\"stranger\"}) >= 0.5"
        for: "5m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "A process of another deployment is in the way: {{ with $labels.master_name }}{{ . }} of {{ end }}{{ $labels.job }}"
          description: "Stop it, or correct the addresses in its configuration. If it has the address of a member, run \"holdfast members replace <server> <new>\"."
          runbook_url: "docs/runbook.md#holdfaststranger"
  - name: "holdfast-availability"
    rules:
      - alert: "HoldfastAbsent"
        expr: |-
          absent(holdfast_build_info)
          or group by (namespace, job) (last_over_time(holdfast_build_info[1h]))
          unless on (namespace, job) (up or holdfast_build_info)
          and on () holdfast_build_info
        for: "5m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "Prometheus scrapes no Holdfast process{{ with $labels.job }} of {{ . }}{{ end }}"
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
        expr: "(namespace_job:holdfast_primaries:sum unless on (namespace, job) (holdfast_site_info unless on (namespace, job) holdfast_site_info{site_role=\"active\"})) == 0"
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
          description: "Most members have lost power, or an operator has accepted a loss. Writes may be missing."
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
        expr: "max by (namespace, job, master_name) (increase(holdfast_sentinel_switches_total[1h])) - sum by (namespace, job, master_name) (increase(holdfast_sentinel_handovers_total[1h])) > 2.5"
        for: "0m"
        labels:
          severity: "warning"
          component: "sentinel"
        annotations:
          summary: "{{ $labels.master_name }} had {{ $value | humanize }} unplanned failovers within an hour"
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
      - alert: "HoldfastShardWithoutBackups"
        expr: |-
          holdfast_cluster_slots_owned > 0
          and on (namespace, job, instance) (holdfast_cluster_node_info unless on (namespace, job, instance) holdfast_backup_status)
          and on (namespace, job) holdfast_backup_status
        for: "15m"
        labels:
          severity: "warning"
          component: "cluster"
        annotations:
          summary: "The {{ $value }} slots of {{ $labels.instance }} of {{ $labels.job }} have no backups"
          description: "Other nodes of the cluster have backup-to, and this primary lacks it."
          runbook_url: "docs/runbook.md#holdfastshardwithoutbackups"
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
  - name: "holdfast-release"
    rules:
      - alert: "HoldfastReleaseBroken"
        expr: "holdfast_release_finding{level=\"critical\"} == 1"
        for: "0m"
        labels:
          severity: "critical"
          component: "availability"
        annotations:
          summary: "{{ $labels.job }}: {{ $labels.text }}"
          description: "Clients may not get in, or a pod that is replaced may not start."
          runbook_url: "docs/runbook.md#holdfastreleasebroken"
      - alert: "HoldfastReleaseBlocked"
        expr: |-
          holdfast_release_finding{level="warning"} == 1
          or label_replace(group by (namespace, job) (last_over_time(holdfast_release_findings[1h]))
          unless group by (namespace, job) (last_over_time(holdfast_release_findings[5m])), "text", "The manager has been gone for 5 minutes. holdfast status names the remedy.", "", "")
        for: "0m"
        labels:
          severity: "warning"
          component: "availability"
        annotations:
          summary: "{{ $labels.job }}: {{ $labels.text }}"
          description: "The release serves, but is not as its values say."
          runbook_url: "docs/runbook.md#holdfastreleaseblocked"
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
      - alert: "HoldfastSaveOverdue"
        expr: |-
          time() - redis_rdb_last_save_timestamp_seconds > 86400
          and on (namespace, job, instance) holdfast_build_info
          and on (namespace, job, instance) redis_rdb_changes_since_last_save > 0
          and on (namespace, job, instance) redis_aof_enabled == 0
          and on (namespace, job, instance) holdfast_cache_mode == 0
        for: "10m"
        labels:
          severity: "warning"
          component: "persistence"
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.job }} has not been saved for {{ $value | humanizeDuration }}"
          description: "It keeps no append only file either: a restart loses all that was written since."
          runbook_url: "docs/runbook.md#holdfastsaveoverdue"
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
