# Who is told what, and which alerts keep quiet because another one says more. Put your own receivers in.
route:
  receiver: team
  group_by: [namespace, job, alertname]
  group_wait: 10s
  group_interval: 5m
  repeat_interval: 12h
  routes:
    - matchers: [severity="critical"]
      receiver: pager
      group_wait: 0s
      repeat_interval: 1h
    - matchers: [severity="info"]
      receiver: log
      repeat_interval: 7d

# Each holds within one job, because another job may be another deployment. If a label of yours names the deployment on
# all its jobs, put that in the place of `job`: then the alerts of servers and of sentinels also inhibit each other.
inhibit_rules:
  # Without a primary, replicas have no link, sentinels see it down, and nobody is ready.
  - source_matchers: [alertname="HoldfastNoPrimary"]
    target_matchers: [alertname=~"HoldfastReplicaLinkDown|HoldfastNotReady|HoldfastReplicaLag"]
    equal: [namespace, job]
  # A server that is away is missed by its primary and by every sentinel.
  - source_matchers: [alertname="HoldfastDown"]
    target_matchers: [alertname=~"HoldfastSentinelSeesReplicaDown|HoldfastSentinelMissing|HoldfastNoReplica"]
    equal: [namespace, job]
  # With a host, its server, its sentinel and its proxy are missing.
  - source_matchers: [alertname="HoldfastHostDown"]
    target_matchers: [alertname=~"HoldfastMemberDown|HoldfastProxyDown|HoldfastFragile"]
    equal: [namespace, job]
  # Without a replica, none can be promoted.
  - source_matchers: [alertname="HoldfastNoReplica"]
    target_matchers: [alertname="HoldfastNobodyPromotable"]
    equal: [namespace, job]
  # While a cluster is down, none of its nodes is ready.
  - source_matchers: [alertname="HoldfastClusterDown"]
    target_matchers: [alertname=~"HoldfastNotReady|HoldfastErrorReplies"]
    equal: [namespace, job]
  # More than a few failovers, each of which is told too.
  - source_matchers: [alertname="HoldfastFailoversRepeated"]
    target_matchers: [alertname="HoldfastFailover"]
    equal: [namespace, job, master_name]

receivers:
  - name: pager
    webhook_configs:
      - url: http://127.0.0.1:9099/pager
  - name: team
    webhook_configs:
      - url: http://127.0.0.1:9099/team
  - name: log
    webhook_configs:
      - url: http://127.0.0.1:9099/log
        send_resolved: false
