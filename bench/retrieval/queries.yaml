# A result is right if its path contains one of `answers`. Queries without answers must return nothing.
- answers: [KubeDeploymentReplicasMismatch]
  queries:
    - "[FIRING:1] Deployment shop/web has not matched the expected number of replicas for longer than 15 minutes. severity=warning cluster=prod-eu-1 team=platform region=eu-west-1 source=https://grafana.example.com/d/a81f?orgId=1"
    - "we asked for six copies of the deployment but only four are up"
- answers: [KubeStatefulSetReplicasMismatch]
  queries:
    - "StatefulSet data/ledger has not matched the expected number of replicas for longer than 15 minutes."
    - "ledger-1 is stuck, so the next ordinal never starts"
- answers: [KubeDaemonSetRolloutStuck]
  queries:
    - "DaemonSet logging/fluent-bit has not finished or progressed for at least 15 minutes."
    - "the per-node agent is still on the old version on some hosts"
- answers: [KubeDaemonSetMisscheduled]
  queries:
    - "[FIRING:1] 3 Pods of DaemonSet kube-system/gpu-plugin are running where they are not supposed to run. severity=warning cluster=prod-eu-1 team=platform region=eu-west-1 source=https://grafana.example.com/d/a81f?orgId=1"
    - "GPU agent ended up on the wrong nodes after relabeling"
- answers: [EtcdNoLeader]
  queries:
    - 'etcd cluster "kube-etcd": member 10.0.3.7:2379 has no leader.'
    - "two of three control plane machines died and consensus is lost"
- answers: [EtcdHighFsyncDurations]
  queries:
    - 'etcd cluster "kube-etcd": 99th percentile sync durations are 0.8s on instance 10.0.3.7.'
    - "etcd storage latency is terrible"
- answers: [EtcdBackendQuotaLowSpace]
  queries:
    - "[FIRING:1] Database size on instance 10.0.3.7 exceeds 95% of the defined quota, please defrag or writes will be disabled. severity=warning cluster=prod-eu-1 team=platform region=eu-west-1 source=https://grafana.example.com/d/a81f?orgId=1"
    - "mvcc: database space exceeded"
- answers: [NodeClockSkewDetected]
  queries:
    - "Clock at ip-10-0-4-12 is out of sync by more than 0.05s. Ensure NTP is configured correctly on this host."
    - "timestamps from one machine are minutes in the future"
- answers: [NodeFilesystemFilesFillingUp]
  queries:
    - "Filesystem on /dev/xvda1, mounted on /, at ip-10-0-4-12 has only 4% available inodes left and is filling up."
    - "cannot create a file although the disk is half empty"
- answers: [NodeFilesystemSpaceFillingUp]
  queries:
    - "[FIRING:1] Filesystem on /dev/xvda1, mounted on /, at ip-10-0-4-12 has only 4% available space left and is filling up. severity=warning cluster=prod-eu-1 team=platform region=eu-west-1 source=https://grafana.example.com/d/a81f?orgId=1"
    - "root disk of a worker is nearly exhausted by old docker layers"
- answers: [NodeFileDescriptorLimit]
  queries:
    - "File descriptors limit at ip-10-0-4-12 is currently at 93%."
    - "accept: too many open files"
- answers: [NodeHighConntrackEntries]
  queries:
    - "91% of conntrack entries are used on ip-10-0-4-12."
    - "netfilter is discarding packets under heavy traffic"
- answers: [NodeNetworkReceiveErrs]
  queries:
    - "[FIRING:1] ip-10-0-4-12 interface eth0 has encountered 412 receive errors in the last two minutes. severity=warning cluster=prod-eu-1 team=platform region=eu-west-1 source=https://grafana.example.com/d/a81f?orgId=1"
    - "corrupt inbound packets on the NIC"
- answers: [NodeNetworkTransmitErrs]
  queries:
    - "ip-10-0-4-12 interface eth0 has encountered 412 transmit errors in the last two minutes."
    - "the NIC fails when sending packets"
- answers: [NodeRAIDDegraded]
  queries:
    - "Array /dev/md0 at db-3 is in a degraded state due to one or more disk failures. There are not enough spares."
    - "one of the mirrored hard disks died"
- answers: [KubeletTooManyPods]
  queries:
    - "[FIRING:1] Kubelet ip-10-0-4-12 is running at 98% of its Pod capacity. severity=warning cluster=prod-eu-1 team=platform region=eu-west-1 source=https://grafana.example.com/d/a81f?orgId=1"
    - "pod density per worker hit the cap"
- answers: [PrometheusBadConfig]
  queries:
    - "Prometheus monitoring/k8s-0 has failed to reload its configuration."
    - "my edit to prometheus.yml had no effect"
- answers: [AlertmanagerFailedReload]
  queries:
    - "Configuration has failed to load for monitoring/alertmanager-main-0."
    - "new alert routing rules were not picked up"
- answers: [AlertmanagerFailedToSendAlerts]
  queries:
    - "[FIRING:1] Alertmanager monitoring/main-0 failed to send 40% of notifications to slack. severity=warning cluster=prod-eu-1 team=platform region=eu-west-1 source=https://grafana.example.com/d/a81f?orgId=1"
    - "on-call never got notified last night"
- answers: [PrometheusRemoteWriteBehind]
  queries:
    - "Prometheus monitoring/k8s-0 is 340s behind for queue mimir:https://mimir/api/v1/push."
    - "metrics show up in the central store with a growing delay"
- answers: [PrometheusRuleFailures]
  queries:
    - "Prometheus monitoring/k8s-0 has failed to evaluate 12 rules in the last 5m."
    - "a precomputed PromQL expression stopped producing data"
- answers: [TargetDown]
  queries:
    - "[FIRING:1] 50% of the node-exporter/node-exporter targets in monitoring namespace are down. severity=warning cluster=prod-eu-1 team=platform region=eu-west-1 source=https://grafana.example.com/d/a81f?orgId=1"
    - "exporter is unreachable and its metrics are missing"
- answers: [PostgresReplicationLag]
  queries:
    - "Replica orders-db-2 is 412 seconds behind the primary."
    - "customers see stale rows right after saving"
- answers: [PostgresDeadlocks]
  queries:
    - "Database orders had 14 dead-locks in the last minute."
    - "40P01"
- answers: [PostgresTransactionWraparound]
  queries:
    - "[FIRING:1] Database orders must be vacuumed within 9000000 transactions. severity=warning cluster=prod-eu-1 team=platform region=eu-west-1 source=https://grafana.example.com/d/a81f?orgId=1"
    - "autovacuum cannot keep up and XID age keeps rising"
- answers: [RedisEvictingKeys]
  queries:
    - "Instance sessions-0 evicted 9120 keys in 5 minutes and memory usage is at 100%."
    - "cached items vanish early"
- answers: [RabbitmqUnackedMessages]
  queries:
    - "Queue mail in vhost / has 5200 unacknowledged messages."
    - "AMQP workers fetch tasks and never confirm them"
- answers: [ElasticsearchClusterRed]
  queries:
    - "[FIRING:1] Health of cluster logs has been RED for 5 minutes with 7 unassigned shards. severity=warning cluster=prod-eu-1 team=platform region=eu-west-1 source=https://grafana.example.com/d/a81f?orgId=1"
    - "Kibana shows only part of an index after we lost a machine"
- answers: [JvmLongGcPauses]
  queries:
    - "Instance billing-7d9f spent 38% of the last 5 minutes in garbage collection."
    - "Java service freezes periodically"
- answers: [VeleroBackupFailed]
  queries:
    - "Schedule daily has had no successful backup for 26 hours."
    - "nightly disaster recovery copies are not reaching S3"
- answers: [out-of-memory]
  queries:
    - "Container api in pod shop/api-6f7c was terminated with reason OOMKilled, exit code 137."
    - "process keeps getting killed for using too much RAM"
- answers: [image-pull, missing-image]
  queries:
    - "Pod shop/api-6f7c has been waiting for 1 hour with reason ImagePullBackOff."
    - "cannot download the container from the registry"
- answers: [quota-exceeded]
  queries:
    - "Namespace shop is using 104% of its requests.cpu quota."
    - "the team has used up its resource allowance"
- answers: [pending-pods]
  queries:
    - "0/12 nodes are available: 9 Insufficient cpu, 3 had untolerated taint."
    - "scheduler finds no room for my workload"
- answers: [node-not-ready]
  queries:
    - "ip-10-0-4-12 has been unready for more than 15 minutes."
    - "kubelet stopped posting status"
- answers: [connections]
  queries:
    - "FATAL: sorry, too many clients already"
    - "the DB pool is exhausted"
- answers: [certificate-expired]
  queries:
    - "x509: certificate has expired or is not yet valid"
    - "browsers warn that our SSL is out of date"
- answers: [failed-job]
  queries:
    - "Job shop/export-2891 failed to complete. Removing it after investigation should clear this alert."
    - "nightly batch task gave up after its retries"
- answers: [dns-]
  queries:
    - "dial tcp: lookup payments.shop.svc on 10.96.0.10:53: no such host"
    - "hostnames do not resolve"
- answers: [volume-full]
  queries:
    - "The PersistentVolume claimed by data-0 in Namespace shop is only 2% free."
    - "need a bigger PVC"
- answers: [cpu-throttling]
  queries:
    - "62% throttling of CPU in namespace shop for container api in pod api-6f7c."
    - "slow responses because processor time is capped"
- answers: [autoscaler-at]
  queries:
    - "HPA shop/api has been running at max replicas for longer than 15 minutes."
    - "cannot scale out any further"
- answers: [guides/approvals]
  queries:
    - "how do I give a colleague permission to approve plans"
- answers: [guides/channels]
  queries:
    - "set up SMTP"
- answers: [guides/configure-policy]
  queries:
    - "let low-risk fixes run in staging without a human"
    - "which policy rule wins if several match"
- answers: [guides/connect-alert]
  queries:
    - "the webhook secret leaked and must be replaced"
    - "point Alertmanager at Mendgate"
- answers: [guides/verify-audit]
  queries:
    - "prove that nobody tampered with the history"
    - "how long are audit entries kept"
- answers: [guides/approvals]
  queries:
    - "emergency stop for all automated changes"
- answers: [guides/self-host]
  queries:
    - "put the console behind a reverse proxy"
- answers: [guides/aws-alarms]
  queries:
    - "Lambda invocations are being throttled"
    - "messages are piling up in the DLQ"
- answers: []
  queries:
    - "best recipe for sourdough bread"
    - "who won the world cup in 1998"
    - "how many vacation days do new employees get"
    - "xqzv plorb wibble"
    - "what time does the office kitchen open"
    - "my cat keeps scratching the sofa"
    - "quarterly revenue forecast for the sales team"
    - "book a table for two on Friday night"
    - "how to change a flat tire on a bicycle"
    - "The printer on the third floor is out of toner and shows a paper jam error"
    - "Greenhouse humidity sensor 4 has been above 90% for longer than 15 minutes"
    - "Forklift battery in warehouse B is low and needs to be replaced before the next shift"
    - "the marketing newsletter has a typo in its subject line"
    - "Elevator inspection is overdue in building 7, severity=warning team=facilities"
    - "What is the capital of Australia?"
    - "symptoms of high blood pressure"
    - "iOS app was rejected in store review"
    - "Payroll tax withholding is wrong for contractors in Spain"
    - "translate this poem into French"
    - "Wind turbine 12 gearbox vibration exceeded the limit 3 times in the last hour"
