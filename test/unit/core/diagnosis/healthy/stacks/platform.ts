import type { Stack } from './builders.ts';

const loki = String.raw`
level=info ts=<iso> caller=metrics.go:237 component=frontend org_id=fake latency=fast query="{app=\"web\"} |= \"error\"" query_type=filter range_type=range length=1h0m0s status=200 returned_lines=100
level=warn ts=<iso> caller=logging.go:128 orgID=fake msg="POST /loki/api/v1/push (500) 1.2ms Response: \"empty ring\\n\" ws: false; Content-Type: application/x-protobuf"
level=error ts=<iso> caller=manager.go:50 component=distributor path=write msg="write operation failed" details="entry with timestamp 2026-03-02 09:00:00 +0000 UTC ignored, reason: 'entry too far behind'" org_id=fake
level=info ts=<iso> caller=table_manager.go:228 index-store=tsdb-2024-01-01 msg="syncing tables"
level=error ts=<iso> caller=retry.go:95 org_id=fake msg="error processing request" try=0 query="sum(rate({app=\"web\"}[1m]))" err="rpc error: code = Canceled desc = context canceled"
level=warn ts=<iso> caller=pool.go:250 component=distributor msg="removing ingester failing healthcheck" addr=10.1.0.44:9095 reason="rpc error: code = DeadlineExceeded desc = context deadline exceeded"
level=error ts=<iso> caller=scheduler_processor.go:106 component=querier msg="error contacting scheduler" err="rpc error: code = Unavailable desc = connection error: desc = \"transport: Error while dialing: dial tcp 10.1.0.44:9095: connect: connection refused\"" addr=10.1.0.44:9095
level=info ts=<iso> caller=flush.go:304 component=ingester msg="flushing stream" user=fake labels="{app=\"web\"}"
level=warn ts=<iso> caller=marker.go:211 msg="no marks file found"
level=info ts=<iso> caller=compactor.go:523 msg="compactor startup delay completed"`;

const fluentBit = `
[<slash>] [ info] [input:tail:tail.0] inotify_fs_add(): inode=4121 watch_fd=41 name=/var/log/containers/web-4f1c_shop_web-4f1c.log
[<slash>] [ warn] [engine] failed to flush chunk '1-1772532000.412.flb', retry in 8 seconds: task_id=4, input=tail.0 > output=loki.0 (out_id=0)
[<slash>] [error] [output:loki:loki.0] loki.logging:3100, HTTP status=429 Not retrying. Ingestion rate limit exceeded for user fake
[<slash>] [ info] [engine] flush chunk '1-1772532000.412.flb' succeeded at retry 1: task_id=4, input=tail.0 > output=loki.0 (out_id=0)
[<slash>] [ warn] [input:tail:tail.0] error parsing log message with parser 'json'
[<slash>] [error] [input:tail:tail.0] read error, check permissions: /var/log/containers/*.log
[<slash>] [ info] [input:tail:tail.0] inode=4098 file has been deleted: /var/log/containers/old-4f1c_shop_old-4f1c.log
[<slash>] [error] [upstream] connection #41 to tcp://10.96.4.4:3100 timed out after 10 seconds (connection timeout)
[<slash>] [ warn] [filter:kubernetes:kubernetes.0] could not get meta for local POD web-4f1c`;

const vault = String.raw`
<iso> [INFO]  core: security barrier not initialized
<iso> [INFO]  expiration: revoked lease: lease_id=auth/kubernetes/login/h4f1c
<iso> [ERROR] expiration: failed to revoke lease: lease_id=database/creds/old/4f1c error="failed to revoke entry: resp: (*logical.Response)(nil) err: unable to find role \"old\""
<iso> [WARN]  core: attempt to mount a builtin entry when no builtin plugin exists: type=old
<iso> [INFO]  http: TLS handshake error from 10.0.1.4:41822: EOF
<iso> [ERROR] auth.kubernetes.auth_kubernetes_4f1c: login unauthorized: err="invalid role name \"old\""
<iso> [WARN]  secrets.database.database_4f1c: password rotation skipped: not due`;

const secrets = String.raw`
{"level":"info","ts":<unix>,"logger":"controllers.ExternalSecret","msg":"reconciled secret","ExternalSecret":{"name":"web","namespace":"shop"}}
{"level":"error","ts":<unix>,"logger":"controllers.ExternalSecret","msg":"could not update Secret","ExternalSecret":{"name":"web","namespace":"shop"},"error":"Operation cannot be fulfilled on secrets \"web\": the object has been modified; please apply your changes to the latest version and try again"}
{"level":"error","ts":<unix>,"logger":"controllers.ExternalSecret","msg":"could not get secret data from provider","ExternalSecret":{"name":"old","namespace":"shop"},"error":"Secret does not exist"}
{"level":"info","ts":<unix>,"logger":"controllers.SecretStore","msg":"unable to validate store","error":"could not get provider client: context deadline exceeded"}`;

const kyverno = String.raw`
I<klog>       1 validation.go:103] "validation passed" logger="webhooks.resource.validate" gvk="/v1, Kind=Pod" namespace="shop" name="web-4f1c"
I<klog>       1 validation.go:111] "validation failed" logger="webhooks.resource.validate" action="Audit" policy="require-limits" failed rules=["limits"] namespace="shop" name="old-4f1c"
I<klog>       1 log.go:245] "http: TLS handshake error from 10.0.1.4:41822: EOF" logger="webhooks.server"
E<klog>       1 run.go:74] "failed to process object" err="Operation cannot be fulfilled on policyreports.wgpolicyk8s.io \"4f1c\": the object has been modified; please apply your changes to the latest version and try again" logger="background-scan-controller"
E<klog>       1 memcache.go:287] "Unhandled Error" err="couldn't get resource list for external.metrics.k8s.io/v1beta1: Got empty response for: external.metrics.k8s.io/v1beta1"
I<klog>       1 imageverifier.go:212] "failed to verify image" error="no matching signatures" image="registry.example/old:1"`;

const keda = String.raw`
<iso>	INFO	scaleexecutor	Successfully updated ScaleTarget	{"scaledobject.Name": "worker", "scaledObject.Namespace": "shop", "Original Replicas Count": 0, "New Replicas Count": 1}
<iso>	ERROR	scale_handler	error getting scale decision	{"scaledObject.Namespace": "shop", "scaledObject.Name": "worker", "scaler": "prometheusScaler", "error": "prometheus query api returned error. status: 503 response: Service Unavailable"}
<iso>	ERROR	Reconciler error	{"controller": "scaledobject", "ScaledObject": {"name":"worker","namespace":"shop"}, "error": "Operation cannot be fulfilled on scaledobjects.keda.sh \"worker\": the object has been modified; please apply your changes to the latest version and try again"}
<iso>	INFO	Reconciling ScaledObject	{"controller": "scaledobject", "ScaledObject": {"name":"worker","namespace":"shop"}}
<iso>	ERROR	cert-rotation	Webhook not found. Unable to update certificate.	{"name": "keda-admission", "error": "ValidatingWebhookConfiguration \"keda-admission\" not found"}`;

const cilium = String.raw`
time="<second>" level=info msg="Rewrote endpoint BPF program" ciliumEndpointName=shop/web-4f1c endpointID=412 subsys=endpoint
time="<second>" level=warning msg="Unable to get CNI configuration file from any of the following locations: /host/etc/cni/net.d" subsys=cni-config
time="<second>" level=warning msg="JoinEP: Failed to load program for host endpoint (to-netdev)" error="program cil_to_netdev: interface eth1 not found" subsys=datapath-loader
time="<second>" level=warning msg="Network status error received, restarting client connections" error="an error on the server (\"unable to decode an event from the watch stream: http2: client connection lost\") has prevented the request from succeeding (get ciliumnodes.cilium.io)" subsys=k8s
time="<second>" level=warning msg="Detected unexpected endpoint BPF program removal. Consider investigating whether other software running on this machine is removing Cilium's endpoint BPF programs." subsys=endpoint
time="<second>" level=info msg="Conntrack garbage collector interval recalculated" deleteRatio=0.041 newInterval=7m30s subsys=map-ct
time="<second>" level=warning msg="UpdateIdentities: Skipping Delete of a non-existing identity" identity=41231 subsys=policy
time="<second>" level=error msg="Failed to delete endpoint" error="endpoint not found" containerID=4f1c subsys=daemon`;

const mysql = `
<iso> 0 [System] [MY-010931] [Server] /usr/sbin/mysqld: ready for connections. Version: '8.4.2'  socket: '/var/run/mysqld/mysqld.sock'  port: 3306  MySQL Community Server - GPL.
<iso> 41 [Note] [MY-010914] [Server] Aborted connection 41 to db: 'wiki' user: 'wiki' host: '10.1.0.9' (Got an error reading communication packets).
<iso> 42 [Warning] [MY-010055] [Server] IP address '10.1.0.9' could not be resolved: Name or service not known
<iso> 43 [Warning] [MY-013360] [Server] Plugin mysql_native_password reported: ''mysql_native_password' is deprecated and will be removed in a future release. Please use caching_sha2_password instead'
<iso> 44 [Note] [MY-010926] [Server] Access denied for user 'root'@'10.0.1.9' (using password: YES)
<iso> 0 [Warning] [MY-011068] [Server] The syntax 'expire-logs-days' is deprecated and will be removed in a future release. Please use binlog_expire_logs_seconds instead.
<iso> 0 [Note] [MY-012551] [InnoDB] page_cleaner: 1000ms intended loop took 4121ms. The settings might not be optimal.`;

const php = `
10.1.0.4 - - [<clf>] "GET /index.php HTTP/1.1" 200 4121 "-" "Mozilla/5.0"
[<redis>] NOTICE: fpm is running, pid 1
[<redis>] WARNING: [pool www] server reached pm.max_children setting (5), consider raising it
[<redis>] WARNING: [pool www] child 41 said into stderr: "NOTICE: PHP message: PHP Warning:  Undefined variable $title in /var/www/html/skin.php on line 41"
[<redis>] WARNING: [pool www] child 42 said into stderr: "NOTICE: PHP message: PHP Deprecated:  strlen(): Passing null to parameter #1 ($string) of type string is deprecated in /var/www/html/skin.php on line 12"
<slash> [error] 7#7: *41 FastCGI sent in stderr: "PHP message: PHP Warning:  Undefined array key "HTTP_REFERER" in /var/www/html/log.php on line 4" while reading response header from upstream, client: 10.1.0.4, server: _, request: "GET / HTTP/1.1", upstream: "fastcgi://127.0.0.1:9000", host: "wiki.example"
<slash> [error] 7#7: *42 open() "/var/www/html/favicon.ico" failed (2: No such file or directory), client: 10.1.0.4, server: _, request: "GET /favicon.ico HTTP/1.1", host: "wiki.example"
<slash> [error] 7#7: *43 access forbidden by rule, client: 10.0.1.9, server: _, request: "GET /.git/config HTTP/1.1", host: "wiki.example"
<slash> [error] 7#7: *44 directory index of "/var/www/html/images/" is forbidden, client: 10.0.1.9, server: _, request: "GET /images/ HTTP/1.1", host: "wiki.example"
10.1.0.4 - - [<clf>] "GET /index.php HTTP/1.1" 200 4121 "-" "Mozilla/5.0"`;

const mongo = String.raw`
{"t":{"$date":"<iso>"},"s":"I","c":"NETWORK","id":22943,"ctx":"listener","msg":"Connection accepted","attr":{"remote":"10.1.0.9:41822","connectionId":41,"connectionCount":12}}
{"t":{"$date":"<iso>"},"s":"I","c":"ACCESS","id":5286307,"ctx":"conn41","msg":"Failed to authenticate","attr":{"client":"10.0.1.9:41822","mechanism":"SCRAM-SHA-256","user":"admin","db":"admin","error":"UserNotFound: Could not find user \"admin\" for db \"admin\"","result":11}}
{"t":{"$date":"<iso>"},"s":"I","c":"COMMAND","id":51803,"ctx":"conn42","msg":"Slow query","attr":{"type":"command","ns":"chat.messages","planSummary":"COLLSCAN","durationMillis":412}}
{"t":{"$date":"<iso>"},"s":"I","c":"NETWORK","id":22989,"ctx":"conn43","msg":"Error sending response to client. Ending connection from remote","attr":{"error":{"code":6,"codeName":"HostUnreachable","errmsg":"Broken pipe"},"remote":"10.1.0.9:41830","connectionId":43}}
{"t":{"$date":"<iso>"},"s":"W","c":"CONTROL","id":22120,"ctx":"initandlisten","msg":"Access control is not enabled for the database. Read and write access to data and configuration is unrestricted","tags":["startupWarnings"]}
{"t":{"$date":"<iso>"},"s":"I","c":"WTCHKPT","id":22430,"ctx":"Checkpointer","msg":"WiredTiger message","attr":{"message":{"msg":"saving checkpoint snapshot min: 41, snapshot max: 41"}}}
{"t":{"$date":"<iso>"},"s":"I","c":"REPL","id":21392,"ctx":"ReplCoord-4","msg":"Heartbeat failed after max retries","attr":{"target":"chat-db-1:27017","maxHeartbeatRetries":2,"error":{"code":202,"codeName":"NetworkInterfaceExceededTimeLimit","errmsg":"Request 41 timed out, deadline was 2026-03-03T09:41:00.000+00:00"}}}`;

const keycloak = `
<comma> WARN  [org.keycloak.events] (executor-thread-41) type="LOGIN_ERROR", realmId="4f1c", realmName="shop", clientId="web", userId="null", ipAddress="10.1.0.4", error="user_not_found", auth_method="openid-connect", username="kim"
<comma> WARN  [org.keycloak.events] (executor-thread-41) type="LOGIN_ERROR", realmId="4f1c", realmName="shop", clientId="web", userId="41", ipAddress="10.1.0.4", error="invalid_user_credentials", auth_method="openid-connect", username="kim"
<comma> WARN  [org.keycloak.events] (executor-thread-42) type="REFRESH_TOKEN_ERROR", realmId="4f1c", realmName="shop", clientId="web", userId="null", ipAddress="10.1.0.4", error="invalid_token", reason="Session not active", grant_type="refresh_token"
<comma> WARN  [org.keycloak.events] (executor-thread-42) type="CODE_TO_TOKEN_ERROR", realmId="4f1c", clientId="old", ipAddress="10.1.0.4", error="invalid_client_credentials", grant_type="authorization_code"
<comma> ERROR [org.keycloak.services.error.KeycloakErrorHandler] (executor-thread-43) Uncaught server error: io.vertx.core.http.HttpClosedException: Connection was closed
<comma> WARN  [org.infinispan.PERSISTENCE] (jgroups-41) ISPN000554: jboss-marshalling is deprecated and planned for removal
<comma> INFO  [org.infinispan.CLUSTER] (jgroups-42) ISPN000094: Received new cluster view for channel ISPN: [keycloak-0|4] (1) [keycloak-0]
<comma> WARN  [org.jgroups.protocols.TCP] (TcpServer.Acceptor[7800]-2) JGRP000006: failed accepting connection from peer Socket[addr=/10.0.1.4,port=41822,localport=7800]: java.io.EOFException`;

const airflow = `
[<plain> +0000] {scheduler_job_runner.py:1595} INFO - Adopting or resetting orphaned tasks for active dag runs
[<plain> +0000] {scheduler_job_runner.py:768} ERROR - Executor KubernetesExecutor reported that the task instance <TaskInstance: report.load scheduled__2026-03-03 [queued]> finished with state failed, but the task instance's state attribute is queued.
[<plain> +0000] {kubernetes_executor_utils.py:121} INFO - Kubernetes watch timed out waiting for events. Restarting watch.
[<plain> +0000] {manager.py:543} INFO - DAG bundles loaded
[<plain> +0000] {kubernetes_executor_utils.py:95} ERROR - Unknown error in KubernetesJobWatcher. Failing
urllib3.exceptions.ReadTimeoutError: HTTPSConnectionPool(host='10.96.0.1', port=443): Read timed out.
[<plain> +0000] {taskinstance.py:1150} WARNING - Dependencies not met for <TaskInstance: report.load [up_for_retry]>, dependency 'Not In Retry Period' FAILED
[<plain> +0000] {dagbag.py:387} ERROR - Failed to import: /opt/airflow/dags/draft.py
ModuleNotFoundError: No module named 'pandas_gbq'
[<plain> +0000] {scheduler_job_runner.py:1800} WARNING - Failing (1) jobs without heartbeat after 2026-03-03 09:36:00+00:00`;

export const platform: Record<string, Stack> = {
  'Loki with Fluent Bit': {
    namespace: 'logging',
    workloads: [
      { name: 'loki', kind: 'StatefulSet', port: 3100, logs: loki },
      { name: 'fluent-bit', kind: 'DaemonSet', env: { LOKI_HOST: 'loki.logging:3100' }, logs: fluentBit },
    ],
  },
  'Vault, External Secrets, Kyverno, KEDA and Cilium': {
    namespace: 'platform',
    workloads: [
      { name: 'vault', kind: 'StatefulSet', port: 8200, logs: vault },
      { name: 'external-secrets', env: { VAULT_ADDR: 'https://vault:8200' }, logs: secrets },
      { name: 'kyverno', port: 9443, logs: kyverno },
      { name: 'keda-operator', logs: keda },
      { name: 'cilium', kind: 'DaemonSet', logs: cilium },
    ],
  },
  'PHP with MySQL': {
    namespace: 'wiki',
    workloads: [
      { name: 'wiki', port: 80, env: { DB_HOST: 'mysql', DB_USER: 'wiki' }, logs: php },
      { name: 'mysql', kind: 'StatefulSet', port: 3306, logs: mysql },
    ],
  },
  'Keycloak, MongoDB and Airflow': {
    namespace: 'tools',
    workloads: [
      { name: 'keycloak', kind: 'StatefulSet', port: 8080, logs: keycloak },
      { name: 'chat-db', kind: 'StatefulSet', port: 27017, logs: mongo },
      { name: 'airflow-scheduler', env: { OIDC_URL: 'http://keycloak:8080' }, logs: airflow },
    ],
  },
};
