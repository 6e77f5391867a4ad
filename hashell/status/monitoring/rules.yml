# Alert rules for Prometheus, written by: hashell metrics --rules
groups:
  - name: hashell
    rules:
      - alert: ClusterDaemonDown
        expr: hashell_up == 0 or up{job=~".*hashell.*"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The cluster daemon of {{ $labels.instance }} does not answer"
          description: "Look at its log: journalctl -u hashelld"
      - alert: ClusterWithoutQuorum
        expr: ha_cluster_corosync_quorate == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has no quorum: it runs no resources"
          description: "Start the missing nodes, or see: hashell cluster quorum"
      - alert: ClusterResourceDown
        expr: max by (resource, job) (hashell_resource_up) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.resource }} is not running on any node"
          description: "Find out why: hashell resource why {{ $labels.resource }}"
      - alert: ClusterResourceDoubled
        expr: max by (resource, severity, job) (hashell_findings{kind="double"}) > 0
        annotations:
          summary: "{{ $labels.resource }} runs or ran on several nodes at the same time"
          description: "Compare its data on them (hashell history splits), then: hashell acknowledge double"
      - alert: ClusterCritical
        expr: max by (label, meaning, job) (hashell_findings{severity="critical", kind!~"double|quorum|unclean"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.label }}: {{ $labels.meaning }}"
          description: "For details and advice: hashell cluster health"
      - alert: ClusterAtRisk
        expr: >-
          max by (label, meaning, job)
          (hashell_findings{severity="warning", kind!~"double|node|standby|maintenance|unsafe|failure|pinned"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.label }}: {{ $labels.meaning }}"
          description: "For details and advice: hashell cluster health"
      - alert: ClusterNodeUnclean
        expr: max by (node, job) (ha_cluster_pacemaker_nodes{status="unclean"}) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.node }} is lost and could not be fenced"
          description: "Its resources are not started elsewhere before it is off: hashell node fence {{ $labels.node }}"
      - alert: ClusterNodeOffline
        expr: max by (node, job) (ha_cluster_pacemaker_nodes{status="online"}) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.node }} has been offline for 5 minutes"
      - alert: ClusterQuorumAtRisk
        expr: hashell_quorum_margin_votes == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The cluster of {{ $labels.instance }} loses its quorum with the next node"
      - alert: ClusterUnsafe
        expr: hashell_unsafe == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "The cluster of {{ $labels.instance }} is not safe: {{ $labels.reason }}"
      - alert: ClusterResourceFailed
        expr: max by (resource, node, job) (ha_cluster_pacemaker_fail_count) > 0
        for: 1m
        labels: { severity: info }
        annotations:
          summary: "{{ $labels.resource }} failed on {{ $labels.node }}"
          description: "When the cause is removed: hashell resource cleanup {{ $labels.resource }}"
