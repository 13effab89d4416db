import type { Stack } from './builders.ts';

const controller = String.raw`
time="<second>" level=info msg="Refreshing app status (comparison expired, requesting refresh. reconciledAt: 2026-03-03 08:57:01 +0000 UTC, expiry: 3m0s), level (2)" application=argocd/web
time="<second>" level=info msg="Comparing app state (cluster: https://kubernetes.default.svc, namespace: shop)" application=argocd/web
time="<second>" level=info msg="No status changes. Skipping patch" application=argocd/web
time="<second>" level=info msg="Reconciliation completed" application=argocd/web dest-namespace=shop patch_ms=0 time_ms=84
time="<second>" level=warning msg="Failed to get cached managed resources for tree reconciliation, fall back to full reconciliation" application=argocd/web
time="<second>" level=info msg="Skipping auto-sync: application status is Synced" application=argocd/web
time="<second>" level=error msg="Failed to cache app resources: error setting app resource tree: EOF" application=argocd/web dest-namespace=shop
time="<second>" level=warning msg="Recieved unexpected event" type=BOOKMARK
time="<second>" level=info msg="Failed to watch Ingress.networking.k8s.io on https://10.96.0.1:443: Resyncing Ingress.networking.k8s.io on https://10.96.0.1:443 due to timeout, retrying in 1s" server="https://10.96.0.1:443"
time="<second>" level=warning msg="Unable to parse updated settings: server.secretkey is missing"
time="<second>" level=info msg="Start watch EndpointSlice.discovery.k8s.io on https://10.96.0.1:443" server="https://10.96.0.1:443"
time="<second>" level=warning msg="error getting live state: the server has asked for the client to provide credentials" server="https://10.96.0.1:443"
time="<second>" level=error msg="Partial success when performing preferred resource discovery" error="unable to retrieve the complete list of server APIs: external.metrics.k8s.io/v1beta1: stale GroupVersion discovery: external.metrics.k8s.io/v1beta1"
time="<second>" level=info msg="Normalized app spec: {\"status\":{\"conditions\":[{\"lastTransitionTime\":\"2026-03-03T09:00:00Z\",\"message\":\"Failed to load target state: failed to generate manifest for source 1 of 1: rpc error: code = Unavailable desc = connection error: desc = \\\"transport: Error while dialing dial tcp 10.96.4.4:8081: connect: connection refused\\\"\",\"type\":\"ComparisonError\"}]}}" application=argocd/old
time="<second>" level=info msg="Alloc=112412 TotalAlloc=981241248 Sys=412312 NumGC=3121 Goroutines=412"`;

const repo = `
time="<second>" level=info msg="manifest cache hit: &ApplicationSource{RepoURL:https://github.example/shop/deploy,Path:web,TargetRevision:HEAD,}/4f1c2a"
time="<second>" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=GenerateManifest grpc.service=repository.RepoServerService grpc.start_time="<second>" grpc.time_ms=412.1 span.kind=server system=grpc
time="<second>" level=info msg="git fetch origin --tags --force --prune" dir=/scratch/_argocd-repo/4f1c execID=a1b2c
time="<second>" level=error msg="\`git fetch origin --tags --force --prune\` failed exit status 128: fatal: unable to access 'https://github.example/shop/deploy/': Failed to connect to github.example port 443 after 130512 ms: Couldn't connect to server" execID=a1b2d
time="<second>" level=info msg=Trace args="[git fetch origin --tags --force --prune]" dir=/scratch/_argocd-repo/4f1c operation_name="exec git" time_ms=612.2
time="<second>" level=info msg="finished unary call with code OK" grpc.code=OK grpc.method=Check grpc.service=grpc.health.v1.Health grpc.time_ms=0.02 span.kind=server system=grpc
time="<second>" level=error msg="finished unary call with code Unknown" error="Manifest generation error (cached): failed to list refs: EOF" grpc.code=Unknown grpc.method=GenerateManifest grpc.service=repository.RepoServerService grpc.time_ms=3.1 span.kind=server system=grpc
time="<second>" level=warning msg="manifest hash did not match expected value, treating as a cache miss: web"
time="<second>" level=info msg="helm template . --name-template web --namespace shop --kube-version 1.33 --include-crds" dir=/scratch/_argocd-repo/4f1c/web execID=77aa1
time="<second>" level=info msg="manifest cache miss: &ApplicationSource{RepoURL:https://github.example/shop/deploy,Path:cart,TargetRevision:HEAD,}/4f1c2a"`;

const server = String.raw`
time="<second>" level=info msg="received unary call /cluster.ClusterService/List" grpc.method=List grpc.request.claims="{\"exp\":1772600000}" grpc.service=cluster.ClusterService span.kind=server system=grpc
time="<second>" level=info msg="finished unary call with code Unauthenticated" error="rpc error: code = Unauthenticated desc = no session information" grpc.code=Unauthenticated grpc.method=List grpc.service=application.ApplicationService grpc.time_ms=0.11 span.kind=server system=grpc
time="<second>" level=error msg="finished unary call with code Unauthenticated" error="rpc error: code = Unauthenticated desc = invalid session: token has invalid claims: token is expired" grpc.code=Unauthenticated grpc.method=GetUserInfo grpc.service=session.SessionService grpc.time_ms=0.2 span.kind=server system=grpc
time="<second>" level=info msg="finished streaming call with code Canceled" error="rpc error: code = Canceled desc = context canceled" grpc.code=Canceled grpc.method=WatchResourceTree grpc.service=application.ApplicationService grpc.time_ms=312000 span.kind=server system=grpc
time="<second>" level=info msg="finished streaming call with code Unavailable" error="rpc error: code = Unavailable desc = transport is closing" grpc.code=Unavailable grpc.method=Watch grpc.service=application.ApplicationService grpc.time_ms=60012 span.kind=server system=grpc
<slash> http: TLS handshake error from 10.0.1.4:53122: EOF
<slash> http: TLS handshake error from 10.0.1.4:53128: read tcp 10.1.0.7:8080->10.0.1.4:53128: read: connection reset by peer
time="<second>" level=warning msg="Failed to resync revoked tokens. retrying again in 1 minute: dial tcp 10.96.4.4:6379: connect: connection refused"
time="<second>" level=info msg="Loaded TLS configuration from secret argocd/argocd-server-tls"
time="<second>" level=info msg="invalidated cache for resource in namespace: argocd with the name: argocd-notifications-cm"
time="<second>" level=warning msg="User has no permission to get applications" user=kim
time="<second>" level=info msg="finished unary call with code PermissionDenied" error="rpc error: code = PermissionDenied desc = permission denied: applications, get, default/web, sub: kim" grpc.code=PermissionDenied grpc.method=Get grpc.service=application.ApplicationService span.kind=server system=grpc`;

const redis = `
1:C <redis> # WARNING Memory overcommit must be enabled! Without it, a background save or replication may fail under low memory condition.
1:C <redis> * oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo
1:C <redis> # Warning: no config file specified, using the default config. In order to specify a config file use redis-server /path/to/redis.conf
1:M <redis> * Running mode=standalone, port=6379.
1:M <redis> # WARNING: The TCP backlog setting of 511 cannot be enforced because /proc/sys/net/core/somaxconn is set to the lower value of 128.
1:M <redis> * Ready to accept connections tcp
1:M <redis> # Possible SECURITY ATTACK detected. It looks like somebody is sending POST or Host: commands to Redis. This is likely due to an attacker attempting to use Cross Protocol Scripting to compromise your Redis instance. Connection from 10.0.1.9:51122 aborted.
1:M <redis> # Error accepting a client connection: (null)
1:M <redis> # Warning: Could not create server TCP listening socket ::*:6379: unable to bind socket, errno: 97
1:M <redis> # Client closed connection id=41 addr=10.1.0.9:41822`;

const applicationSets = String.raw`
time="<second>" level=info msg="generated 12 applications" applicationset=argocd/tenants generator="{nil &GitGenerator{}}"
time="<second>" level=info msg="unchanged Application" app=argocd/web appSet=tenants
time="<second>" level=info msg="end reconcile" applicationset=argocd/tenants requeueAfter=3m0s
{"level":"error","ts":"<iso>","msg":"Reconciler error","controller":"applicationset","namespace":"argocd","name":"tenants","reconcileID":"7d1c","error":"Operation cannot be fulfilled on applicationsets.argoproj.io \"tenants\": the object has been modified; please apply your changes to the latest version and try again","stacktrace":"sigs.k8s.io/controller-runtime/pkg/internal/controller.(*Controller).reconcileHandler\n\t/go/pkg/mod/sigs.k8s.io/controller-runtime@v0.14.6/pkg/internal/controller/controller.go:329"}
time="<second>" level=warning msg="error generating params" error="error getting directories from repo: rpc error: code = DeadlineExceeded desc = context deadline exceeded" generator="&{}"`;

const certManager = String.raw`
I<klog>       1 controller.go:162] "re-queuing item due to optimistic locking on resource" logger="cert-manager.certificates-trigger" key="shop/web-tls" error="Operation cannot be fulfilled on certificates.cert-manager.io \"web-tls\": the object has been modified; please apply your changes to the latest version and try again"
I<klog>       1 trigger_controller.go:223] "Certificate must be re-issued" logger="cert-manager.certificates-trigger" key="shop/web-tls" reason="Renewing" message="Renewing certificate as renewal was scheduled at 2026-03-03 09:00:00 +0000 UTC"
I<klog>       1 conditions.go:203] Setting lastTransitionTime for Certificate "web-tls" condition "Issuing" to 2026-03-03 09:00:01
I<klog>       1 pod.go:59] "found one existing HTTP01 solver pod" logger="cert-manager.challenges.http01.selfCheck.http01.ensurePod" resource_name="web-tls-1-412" resource_kind="Challenge"
E<klog>       1 sync.go:208] "propagation check failed" err="wrong status code '404', expected '200'" logger="cert-manager.challenges" resource_name="web-tls-1-412" resource_namespace="shop" resource_kind="Challenge" resource_version="v1" dnsName="shop.example" type="HTTP-01"
E<klog>       1 sync.go:208] "propagation check failed" err="failed to perform self check GET request 'http://shop.example/.well-known/acme-challenge/x': Get \"http://shop.example/.well-known/acme-challenge/x\": context deadline exceeded (Client.Timeout exceeded while awaiting headers)" logger="cert-manager.challenges" resource_name="web-tls-1-412" resource_namespace="shop" resource_kind="Challenge"
I<klog>       1 acme.go:233] "certificate issued" logger="cert-manager.certificaterequests-issuer-acme.sign" resource_name="web-tls-1" resource_namespace="shop" resource_kind="CertificateRequest"
E<klog>       1 controller.go:98] "ingress 'shop/old' in work queue no longer exists" logger="cert-manager.ingress-shim"
E<klog>       1 controller.go:134] "issuer in work queue no longer exists" err="issuer.cert-manager.io \"old\" not found" logger="cert-manager.issuers"
E<klog>       1 leaderelection.go:340] Failed to update lock optimitically: Put "https://10.96.0.1:443/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/cert-manager-controller": context deadline exceeded, falling back to slow path
W<klog>       1 warnings.go:70] spec.privateKey.rotationPolicy: In cert-manager >= v1.18.0, the default value changed from Never to Always.`;

const externalDns = String.raw`
time="<second>" level=info msg="Applying provider record filter for domains: [shop.example. .shop.example.]"
time="<second>" level=info msg="All records are already up to date"
time="<second>" level=warning msg="Skipping record because no hosted zone matching record DNS Name was detected" dnsName=internal.corp.example
time="<second>" level=info msg="All records are already up to date"
time="<second>" level=error msg="Failed to do run once: soft error\nfailed to list hosted zones: operation error Route 53: ListHostedZones, exceeded maximum number of attempts, 3, https response error StatusCode: 400, RequestID: 7d1c, api error Throttling: Rate exceeded" consecutiveSoftErrors=1
time="<second>" level=info msg="Desired change: UPSERT web.shop.example A" profile=default zoneID=/hostedzone/Z1 zoneName=shop.example.
time="<second>" level=info msg="3 record(s) were successfully updated" profile=default zoneID=/hostedzone/Z1 zoneName=shop.example.
time="<second>" level=warning msg="Endpoints for service shop/headless has no addresses"
time="<second>" level=info msg="All records are already up to date"
time="<second>" level=error msg="Failed to update status of DNSEndpoint shop/old: Operation cannot be fulfilled on dnsendpoints.externaldns.k8s.io \"old\": the object has been modified"
time="<second>" level=error msg="Failed to submit all changes for the following hosted zones: [/hostedzone/Z1]"
time="<second>" level=error msg="Failure in zone shop.example. when submitting change batch: InvalidChangeBatch: [Tried to create resource record set [name='web.shop.example.', type='TXT'] but it already exists]" profile=default zoneID=/hostedzone/Z1`;

const successfulRequest = `
10.0.1.9 - - [<clf>] "GET /api/carts/4711 HTTP/2.0" 200 812 "https://shop.example/" "Mozilla/5.0" 412 0.012 [shop-web-80] [] 10.1.0.7:8080 812 0.012 200 4f1c`;
const nginx = String.raw`${successfulRequest.repeat(12)}
10.0.1.9 - - [<clf>] "GET /api/carts/4711 HTTP/2.0" 200 812 "https://shop.example/" "Mozilla/5.0" 412 0.012 [shop-web-80] [] 10.1.0.7:8080 812 0.012 200 4f1c
10.0.1.9 - - [<clf>] "GET /wp-login.php HTTP/1.1" 404 146 "-" "Mozilla/5.0 zgrab/0.x" 112 0.001 [shop-web-80] [] 10.1.0.7:8080 146 0.001 404 4f1d
<slash> [error] 31#31: *41231 upstream timed out (110: Operation timed out) while reading response header from upstream, client: 10.0.1.9, server: shop.example, request: "GET /export HTTP/2.0", upstream: "http://10.1.0.7:8080/export", host: "shop.example"
10.0.1.9 - - [<clf>] "GET /export HTTP/2.0" 504 160 "-" "Mozilla/5.0" 98 60.001 [shop-web-80] [] 10.1.0.7:8080 0 60.000 504 4f1e
<slash> [warn] 31#31: *41299 a client request body is buffered to a temporary file /scratch/nginx/client-body/0000000412, client: 10.0.1.9, server: shop.example, request: "POST /upload HTTP/2.0", host: "shop.example"
10.0.1.9 - - [<clf>] "POST /upload HTTP/2.0" 201 31 "-" "Mozilla/5.0" 912412 0.912 [shop-web-80] [] 10.1.0.7:8080 31 0.911 201 4f1f
<slash> [crit] 32#32: *41312 SSL_do_handshake() failed (SSL: error:0A00006C:SSL routines::bad key share) while SSL handshaking, client: 10.0.1.9, server: 0.0.0.0:443
<slash> [error] 32#32: *41388 connect() failed (111: Connection refused) while connecting to upstream, client: 10.0.1.9, server: shop.example, request: "GET / HTTP/2.0", upstream: "http://10.1.0.6:8080/", host: "shop.example"
10.0.1.9 - - [<clf>] "GET / HTTP/2.0" 200 4121 "-" "Mozilla/5.0" 98 0.004 [shop-web-80] [] 10.1.0.6:8080, 10.1.0.7:8080 0, 4121 0.000, 0.004 502, 200 4f20
10.0.1.9 - - [<clf>] "GET /events HTTP/2.0" 499 0 "-" "Mozilla/5.0" 98 31.004 [shop-web-80] [] 10.1.0.7:8080 0 31.003 - 4f21
W<klog>       7 controller.go:1216] Service "shop/batch" does not have any active Endpoint.
I<klog>       7 controller.go:196] "Configuration changes detected, backend reload required"
I<klog>       7 controller.go:216] "Backend successfully reloaded"
W<klog>       7 controller.go:1547] "Error getting SSL certificate" err="local SSL certificate shop/new-tls was not found" namespace="shop" name="new-tls"
I<klog>       7 store.go:655] "Adding secret to local store" name="shop/new-tls"
<slash> [error] 33#33: *41400 upstream prematurely closed connection while reading response header from upstream, client: 10.0.1.9, server: shop.example, request: "GET /ws HTTP/1.1", upstream: "http://10.1.0.7:8080/ws", host: "shop.example"
10.0.1.9 - - [<clf>] "GET /healthz HTTP/1.1" 200 0 "-" "ELB-HealthChecker/2.0" 98 0.000 [] [] - - - - 4f22
10.0.1.9 - - [<clf>] "\x16\x03\x01\x00\xEE\x01" 400 150 "-" "-" 0 0.001 [] [] - - - - 4f23`;

const web = `
{"level":"info","time":"<iso>","msg":"request completed","method":"GET","path":"/api/carts/4711","status":200,"ms":12}
{"level":"info","time":"<iso>","msg":"request completed","method":"POST","path":"/upload","status":201,"ms":911}
{"level":"info","time":"<iso>","msg":"export of 412000 rows begins"}
{"level":"info","time":"<iso>","msg":"request completed","method":"GET","path":"/","status":200,"ms":4}`;

export const delivery: Record<string, Stack> = {
  'Argo CD': {
    namespace: 'argocd',
    workloads: [
      {
        name: 'argocd-application-controller',
        kind: 'StatefulSet',
        env: { ARGOCD_REPO: 'argocd-repo-server:8081', REDIS_SERVER: 'argocd-redis:6379' },
        logs: controller,
      },
      { name: 'argocd-repo-server', port: 8081, env: { REDIS_SERVER: 'argocd-redis:6379' }, logs: repo },
      {
        name: 'argocd-server',
        port: 8080,
        env: { ARGOCD_REPO: 'argocd-repo-server:8081', REDIS_SERVER: 'argocd-redis:6379' },
        logs: server,
      },
      { name: 'argocd-applicationset-controller', port: 7000, logs: applicationSets },
      { name: 'argocd-redis', port: 6379, logs: redis },
    ],
  },
  'cert-manager, external-dns and ingress-nginx': {
    namespace: 'ingress',
    workloads: [
      { name: 'web', port: 8080, logs: web },
      { name: 'cert-manager', port: 9402, logs: certManager },
      { name: 'external-dns', port: 7979, logs: externalDns },
      { name: 'ingress-nginx-controller', port: 443, logs: nginx },
    ],
  },
};
