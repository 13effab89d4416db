import type { Stack } from './builders.ts';

const prometheus = String.raw`
ts=<iso> caller=compact.go:576 level=info component=tsdb msg="write block" mint=1772524800063 maxt=1772532000000 ulid=01JNE7Q2T0M4V duration=4.21s ooo=false
ts=<iso> caller=head.go:1345 level=info component=tsdb msg="Head GC completed" caller=truncateMemory duration=312.4ms
ts=<iso> caller=checkpoint.go:101 level=info component=tsdb msg="Creating checkpoint" from_segment=812 to_segment=815 mint=1772532000000
ts=<iso> caller=scrape.go:1754 level=warn component="scrape manager" scrape_pool=serviceMonitor/shop/web/0 target=http://10.1.2.3:8080/metrics msg="Error on ingesting out-of-order samples" num_dropped=3
ts=<iso> caller=scrape.go:1757 level=warn component="scrape manager" scrape_pool=serviceMonitor/shop/web/0 target=http://10.1.2.3:8080/metrics msg="Error on ingesting samples with different value but same timestamp" num_dropped=12
ts=<iso> caller=manager.go:663 level=warn component="rule manager" file=/etc/prometheus/rules/monitoring-kubernetes-system-kubelet.yaml group=kubernetes-system-kubelet name=KubeletPodStartUpLatencyHigh index=5 msg="Evaluating rule failed" err="found duplicate series for the match group {instance=\"10.0.1.7:10250\"} on the right hand-side of the operation; many-to-many matching not allowed: matching labels must be unique on one side"
ts=<iso> caller=klog.go:108 level=warn component=k8s_client_runtime func=Warningf msg="pkg/mod/k8s.io/client-go@v0.29.3/tools/cache/reflector.go:229: watch of *v1.Endpoints ended with: an error on the server (\"unable to decode an event from the watch stream: http2: client connection lost\") has prevented the request from succeeding"
ts=<iso> caller=klog.go:124 level=info component=k8s_client_runtime func=Infof msg="Warning: v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice"
ts=<iso> caller=manager.go:1045 level=info component="rule manager" msg="Stopping rule manager..." reason=reload
ts=<iso> caller=main.go:1313 level=info msg="Loading configuration file" filename=/etc/prometheus/config_out/prometheus.env.yaml
ts=<iso> caller=main.go:1350 level=info msg="Completed loading of configuration file" filename=/etc/prometheus/config_out/prometheus.env.yaml totalDuration=312.5ms
ts=<iso> caller=notifier.go:532 level=error component=notifier alertmanager=http://10.1.0.8:9093/api/v2/alerts count=4 msg="Error sending alert" err="Post \"http://10.1.0.8:9093/api/v2/alerts\": context deadline exceeded"
ts=<iso> caller=compact.go:523 level=info component=tsdb msg="compact blocks" count=3 mint=1772496000000 maxt=1772517600000 ulid=01JNE8 sources="[01JNA 01JNB 01JNC]" duration=9.8s
ts=<iso> caller=db.go:1619 level=info component=tsdb msg="Deleting obsolete block" block=01JNA
ts=<iso> caller=write_handler.go:134 level=error component=web msg="Out of order sample from remote write" err="out of order sample" series="{__name__=\"up\"}" timestamp=1772532000000
ts=<iso> caller=engine.go:1100 level=warn component="query engine" msg="query timed out in expression evaluation" query="sum by (pod) (rate(http_requests_total[30d]))"`;

const grafana = String.raw`
logger=cleanup t=<iso> level=info msg="Completed cleanup jobs" duration=21.4ms
logger=context userId=0 orgId=0 uname= t=<iso> level=info msg="Request Completed" method=GET path=/ status=302 remote_addr=10.0.1.9 time_ms=0 duration=412.1µs size=29 referer= handler=/ status_source=server
logger=context userId=0 orgId=0 uname= t=<iso> level=info msg="Request Completed" method=GET path=/api/live/ws status=401 remote_addr=10.0.1.9 time_ms=1 duration=1.2ms size=105 referer= handler=/api/live/ws status_source=server
logger=authn.service t=<iso> level=warn msg="Failed to authenticate request" client=auth.client.session error="user token not found"
logger=grafana.update.checker t=<iso> level=info msg="Update check succeeded" duration=68.2ms
logger=plugins.update.checker t=<iso> level=error msg="Update check failed" error="failed to get plugins repo: Get \"https://grafana.com/api/plugins/versioncheck?grafanaVersion=11.2.0&slugIn=\": context deadline exceeded (Client.Timeout exceeded while awaiting headers)"
logger=sqlstore.transactions t=<iso> level=info msg="Database locked, sleeping then retrying" error="database is locked" retry=0 code="database is locked"
logger=tsdb.prometheus t=<iso> level=error msg="Failed to call resource" err="client: failed to call resources: Get \"http://prometheus.monitoring:9090/api/v1/labels\": context canceled"
logger=context userId=7 orgId=1 uname=kim t=<iso> level=error msg="Request Completed" method=POST path=/api/ds/query status=400 remote_addr=10.0.1.9 time_ms=18 duration=18.3ms size=211 referer="http://grafana/d/efa86/nodes" handler=/api/ds/query status_source=downstream
logger=provisioning.dashboard type=file name=sidecarProvider t=<iso> level=warn msg="dashboard title is not unique in folder" title="Kubernetes / Networking" folderID=0 times=2
logger=provisioning.dashboard type=file name=sidecarProvider t=<iso> level=warn msg="Not saving new dashboard due to restricted database access" provisioner=sidecarProvider file=/scratch/dashboards/etcd.json folderId=0
logger=ngalert.sender.router rule_uid=a1 org_id=1 t=<iso> level=info msg="Sending alerts to local notifier" count=1
logger=infra.usagestats t=<iso> level=info msg="Usage stats are ready to report"
logger=secrets t=<iso> level=info msg="Envelope encryption state" enabled=true currentprovider=secretKey.v1
logger=live t=<iso> level=info msg="Initialized channel handler" channel=grafana/dashboard/uid/efa86 address=grafana/dashboard/uid/efa86`;

const sidecar = String.raw`
{"time": "<iso>", "level": "INFO", "msg": "Loading incluster config ..."}
{"time": "<iso>", "level": "INFO", "msg": "Performing watch-based sync on configmap resources: {'label_selector': 'grafana_dashboard=1', 'timeout_seconds': '60', '_request_timeout': '66'}"}
{"time": "<iso>", "level": "INFO", "msg": "Writing /scratch/dashboards/etcd.json (ascii)"}
{"time": "<iso>", "level": "ERROR", "msg": "ProtocolError when calling kubernetes: (\"Connection broken: InvalidChunkLength(got length b'', 0 bytes read)\", InvalidChunkLength(got length b'', 0 bytes read))\n"}
{"time": "<iso>", "level": "INFO", "msg": "Working on ADDED configmap monitoring/nodes-darwin"}
{"time": "<iso>", "level": "WARNING", "msg": "Retrying (Retry(total=4, connect=9, read=5, redirect=None, status=None)) after connection broken by 'ReadTimeoutError(\"HTTPConnectionPool(host='localhost', port=3000): Read timed out. (read timeout=10.0)\")': /api/admin/provisioning/dashboards/reload"}
{"time": "<iso>", "level": "INFO", "msg": "POST request sent to http://localhost:3000/api/admin/provisioning/dashboards/reload. Response: 200 OK {\"message\":\"Dashboards config reloaded\"}"}
{"time": "<iso>", "level": "INFO", "msg": "Contents of nodes-darwin.json haven't changed. Not overwriting existing file"}`;

const alertmanager = String.raw`
ts=<iso> caller=coordinator.go:113 level=info component=configuration msg="Loading configuration file" file=/etc/alertmanager/config_out/alertmanager.env.yaml
ts=<iso> caller=coordinator.go:126 level=info component=configuration msg="Completed loading of configuration file" file=/etc/alertmanager/config_out/alertmanager.env.yaml
ts=<iso> caller=cluster.go:186 level=info component=cluster msg="setting advertise address explicitly" addr=10.1.0.8 port=9094
ts=<iso> caller=cluster.go:696 level=info component=cluster msg="gossip settled; proceeding" elapsed=10.006s
ts=<iso> caller=notify.go:848 level=warn component=dispatcher receiver=slack integration=slack[0] aggrGroup="{}:{alertname=\"Watchdog\"}" msg="Notify attempt failed, will retry later" attempts=1 err="Post \"<redacted>\": context deadline exceeded"
ts=<iso> caller=notify.go:860 level=info component=dispatcher receiver=slack integration=slack[0] aggrGroup="{}:{alertname=\"Watchdog\"}" msg="Notify success" attempts=2 duration=1.21s
ts=<iso> caller=delegate.go:200 level=warn component=cluster msg="received message for unknown key" key=nfl:old
ts=<iso> caller=cluster.go:473 level=warn component=cluster msg=refresh result=failure addr=alertmanager-1.alertmanager-operated:9094 err="1 error occurred:\n\t* Failed to resolve alertmanager-1.alertmanager-operated:9094: lookup alertmanager-1.alertmanager-operated on 10.96.0.10:53: no such host\n\n"
ts=<iso> caller=compat.go:164 level=warn component=configuration msg="Alertmanager is moving to a new parser for labels and matchers, and this input is incompatible." input="severity=~\"\"" origin=config
ts=<iso> caller=silence.go:381 level=info component=silences msg="Running maintenance" size=412
ts=<iso> caller=notify.go:848 level=warn component=dispatcher receiver=mail integration=email[0] aggrGroup="{}:{alertname=\"CPUThrottlingHigh\"}" msg="Notify attempt failed, will retry later" attempts=1 err="establish connection to server: dial tcp: lookup smtp.partner.example on 10.96.0.10:53: read udp 10.1.0.8:41822->10.96.0.10:53: i/o timeout"
ts=<iso> caller=dispatch.go:353 level=error component=dispatcher msg="Notify for alerts failed" num_alerts=2 err="slack/slack[0]: notify retry canceled due to unrecoverable error after 1 attempts: unexpected status code 404: channel_not_found: channel_not_found"
ts=<iso> caller=dispatch.go:353 level=error component=dispatcher msg="Notify for alerts failed" num_alerts=1 err="slack/slack[0]: notify retry canceled after 2 attempts: unexpected status code 429: rate_limited: rate_limited"`;

const exporter = `
ts=<iso> caller=node_exporter.go:117 level=info msg="Enabled collectors"
ts=<iso> caller=tls_config.go:313 level=info msg="Listening on" address=[::]:9100
ts=<iso> caller=tls_config.go:316 level=info msg="TLS is disabled." http2=false address=[::]:9100
ts=<iso> caller=collector.go:169 level=error msg="collector failed" name=rapl duration_seconds=0.0004 err="open /host/sys/class/powercap/intel-rapl:0/energy_uj: permission denied"
ts=<iso> caller=collector.go:169 level=error msg="collector failed" name=rapl duration_seconds=0.0003 err="open /host/sys/class/powercap/intel-rapl:0/energy_uj: permission denied"
ts=<iso> caller=collector.go:169 level=error msg="collector failed" name=rapl duration_seconds=0.0004 err="open /host/sys/class/powercap/intel-rapl:0/energy_uj: permission denied"
ts=<iso> caller=stdlib.go:105 level=error msg="error encoding and sending metric family: write tcp 10.0.1.7:9100->10.1.0.14:52714: write: broken pipe"
ts=<iso> caller=stdlib.go:105 level=error msg="error encoding and sending metric family: write tcp 10.0.1.7:9100->10.1.0.14:52714: write: broken pipe"
ts=<iso> caller=collector.go:169 level=error msg="collector failed" name=rapl duration_seconds=0.0003 err="open /host/sys/class/powercap/intel-rapl:0/energy_uj: permission denied"`;

const kubeStateMetrics = `
I<klog>       1 wrapper.go:120] "Starting kube-state-metrics"
I<klog>       1 server.go:217] "Used resources" resources=["pods","nodes","deployments"]
I<klog>       1 server.go:389] "Started metrics server" metricsServerAddress="[::]:8080"
W<klog>       1 warnings.go:70] v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice
W<klog>       1 reflector.go:492] pkg/mod/k8s.io/client-go@v0.29.0/tools/cache/reflector.go:229: watch of *v1.Pod ended with: an error on the server ("unable to decode an event from the watch stream: http2: client connection lost") has prevented the request from succeeding
W<klog>       1 reflector.go:539] pkg/mod/k8s.io/client-go@v0.29.0/tools/cache/reflector.go:229: failed to list *v1.Job: Get "https://10.96.0.1:443/apis/batch/v1/jobs?resourceVersion=4711": net/http: TLS handshake timeout
E<klog>       1 reflector.go:147] pkg/mod/k8s.io/client-go@v0.29.0/tools/cache/reflector.go:229: Failed to watch *v1.Job: failed to list *v1.Job: Get "https://10.96.0.1:443/apis/batch/v1/jobs?resourceVersion=4711": net/http: TLS handshake timeout
I<klog>       1 trace.go:236] Trace[1298498081]: "Reflector ListAndWatch" name:pkg/mod/k8s.io/client-go@v0.29.0/tools/cache/reflector.go:229 (total time: 10412ms):`;

const operator = String.raw`
ts=<iso> level=info caller=operator.go:766 component=prometheus-controller key=monitoring/prometheus msg="sync prometheus"
ts=<iso> level=warn caller=operator.go:1742 component=prometheus-controller msg="skipping servicemonitor" error="it accesses file system via bearer token file which Prometheus specification prohibits" servicemonitor=shop/old namespace=monitoring prometheus=prometheus
ts=<iso> level=info caller=operator.go:572 component=alertmanager-controller key=monitoring/alertmanager msg="sync alertmanager"
ts=<iso> level=error caller=klog.go:126 component=k8s_client_runtime func=ErrorDepth msg="sync \"monitoring/prometheus\" failed: updating StatefulSet failed: Operation cannot be fulfilled on statefulsets.apps \"prometheus\": the object has been modified; please apply your changes to the latest version and try again"
ts=<iso> level=info caller=rules.go:148 component=prometheus-controller msg="selected rules" rules=35
ts=<iso> level=info caller=stdlib.go:105 component=web msg="http: TLS handshake error from 10.0.1.4:41822: EOF"
ts=<iso> level=info caller=stdlib.go:105 component=web msg="http: TLS handshake error from 10.0.1.4:41830: remote error: tls: bad certificate"
ts=<iso> level=warn caller=rules.go:301 component=prometheus-controller msg="skipping invalid rule" err="groupname: \"old\", rule 0: invalid field 'keep_firing_for'" namespace=shop
ts=<iso> level=error caller=operator.go:1201 component=prometheus-controller msg="failed to get statefulset" err="statefulsets.apps \"old\" not found"`;

export const monitoring: Record<string, Stack> = {
  'kube-prometheus-stack': {
    namespace: 'monitoring',
    workloads: [
      { name: 'prometheus', kind: 'StatefulSet', port: 9090, logs: prometheus },
      { name: 'alertmanager', kind: 'StatefulSet', port: 9093, logs: alertmanager },
      {
        name: 'grafana',
        port: 3000,
        env: { PROMETHEUS_URL: 'http://prometheus.monitoring:9090', ALERTMANAGER_URL: 'http://alertmanager:9093' },
        logs: grafana,
        sidecarLogs: { 'grafana-sc-dashboard': sidecar },
      },
      { name: 'node-exporter', kind: 'DaemonSet', port: 9100, logs: exporter },
      { name: 'kube-state-metrics', port: 8080, logs: kubeStateMetrics },
      { name: 'prometheus-operator', port: 10250, logs: operator },
    ],
  },
};
