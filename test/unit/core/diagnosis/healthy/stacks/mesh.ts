import type { Stack } from './builders.ts';

const istiod = `
<iso>	info	ads	ADS: new connection for node:web-7d9c.shop-412
<iso>	info	ads	CDS: PUSH request for node:web-7d9c.shop resources:84 size:78.1kB cached:80/84
<iso>	info	ads	LDS: PUSH request for node:web-7d9c.shop resources:41 size:112.4kB
<iso>	info	ads	EDS: PUSH INC request for node:web-7d9c.shop resources:1 size:210B empty:0 cached:1/1
<iso>	info	ads	Push debounce stable[412] 1 for config EndpointSlice/shop/web: 100.2ms since last change, 100.1ms since last push, full=false
<iso>	info	ads	ADS: "10.1.0.8:43122" web-7d9c.shop-398 terminated
<iso>	error	klog	an error on the server ("unable to decode an event from the watch stream: context canceled") has prevented the request from succeeding
<iso>	warn	kube	watch error in cluster Kubernetes: failed to list *v1.Node: Get "https://10.96.0.1:443/api/v1/nodes?resourceVersion=41": net/http: TLS handshake timeout
<iso>	info	validationController	Not ready to switch validation to fail-closed: dummy invalid config not rejected
<iso>	info	http: TLS handshake error from 10.0.1.4:53122: EOF
<iso>	warn	ads	ADS:EDS: ACK ERROR web-7d9c.shop-412 Internal:Unable to parse JSON as proto (INVALID_ARGUMENT)
<iso>	error	installer	failed to patch webhook: Operation cannot be fulfilled on validatingwebhookconfigurations.admissionregistration.k8s.io "istio-validator-istio-system": the object has been modified; please apply your changes to the latest version and try again
<iso>	info	grpc: addrConn.createTransport failed to connect to {Addr: "10.1.0.99:15012"}. Err: connection error: desc = "transport: Error while dialing: dial tcp 10.1.0.99:15012: connect: connection refused"
<iso>	info	rootCertRotator	Root cert is not about to expire, skipping root cert rotation.
<iso>	warn	model	failed to list endpoints: Pod "old-5f9" not found`;

const successfulRequest = `
[<iso>] "GET /api/carts/4711 HTTP/1.1" 200 - via_upstream - "-" 0 812 12 11 "-" "axios/1.7" "4f1c" "ledger.mesh.svc.cluster.local:7000" "10.1.0.9:7000" outbound|7000||ledger.mesh.svc.cluster.local 10.1.0.8:41822 10.96.4.4:7000 10.1.0.8:53122 - default`;
const proxy = `${successfulRequest.repeat(14)}
<iso>	info	xdsproxy	connected to delta upstream XDS server: istiod.istio-system.svc:15012	id=412
<iso>	warning	envoy config external/envoy/source/extensions/config_subscription/grpc/grpc_stream.h:190	StreamAggregatedResources gRPC config stream to xds-grpc closed: 13, 	thread=20
<iso>	warn	xdsproxy	upstream [412] terminated with unexpected error rpc error: code = Unavailable desc = closing transport due to: connection error: desc = "error reading from server: EOF", received prior goaway: code: NO_ERROR, debug data: "max_age"
<iso>	info	xdsproxy	connected to delta upstream XDS server: istiod.istio-system.svc:15012	id=413
<iso>	info	cache	generated new workload certificate	resourceName=default latency=101.2ms ttl=23h59m59.8s
<iso>	warn	ca	ca request failed, starting attempt 1 in 91.2ms
[<iso>] "POST /api/bookings HTTP/1.1" 503 UC upstream_reset_before_response_started{connection_termination} - "-" 41 95 1 - "-" "axios/1.7" "4f1d" "ledger.mesh.svc.cluster.local:7000" "10.1.0.9:7000" outbound|7000||ledger.mesh.svc.cluster.local 10.1.0.8:41830 10.96.4.4:7000 10.1.0.8:53124 - default
[<iso>] "GET /api/events HTTP/1.1" 0 DC downstream_remote_disconnect - "-" 0 0 30012 - "-" "Mozilla/5.0" "4f1e" "web" "10.1.0.8:8080" inbound|8080|| 127.0.0.6:41822 10.1.0.8:8080 10.1.0.7:53122 - default
[<iso>] "- - -" 0 UF,URX - - "-" 0 0 10000 - "-" "-" "-" "-" "203.0.113.9:443" PassthroughCluster - 203.0.113.9:443 10.1.0.8:44122 - -
<iso>	warning	envoy main external/envoy/source/server/server.cc:892	There is no configured limit to the number of allowed active downstream connections. Configure a limit in 'envoy.resource_monitors.downstream_connections' resource monitor.	thread=20
<iso>	error	Request to probe app failed: Get "http://10.1.0.8:8080/healthz": dial tcp 127.0.0.6:0->10.1.0.8:8080: connect: connection refused, original URL path = /app-health/web/readyz
<iso>	info	Readiness succeeded in 1.412s`;

const gateway = `
[<iso>] "GET / HTTP/2" 200 - via_upstream - "-" 0 4121 4 4 "203.0.113.7" "Mozilla/5.0" "4f1c" "shop.example" "10.1.0.8:8080" outbound|8080||web.mesh.svc.cluster.local 10.1.0.7:41822 10.1.0.7:8443 203.0.113.7:53122 shop.example -
[<iso>] "GET /.env HTTP/1.1" 404 NR route_not_found - "-" 0 0 0 - "203.0.113.8" "curl/8" "4f1d" "198.51.100.4" "-" - - 10.1.0.7:8080 203.0.113.8:53122 - -
[<iso>] "GET / HTTP/2" 200 - via_upstream - "-" 0 4121 4 4 "203.0.113.7" "Mozilla/5.0" "4f1e" "shop.example" "10.1.0.8:8080" outbound|8080||web.mesh.svc.cluster.local 10.1.0.7:41822 10.1.0.7:8443 203.0.113.7:53122 shop.example -
[<iso>] "- - -" 0 NR filter_chain_not_found - "-" 0 0 0 - "-" "-" "-" "-" "-" - - 10.1.0.7:8443 203.0.113.8:53130 - -
<iso>	info	Readiness succeeded in 1.212s
<iso>	warning	envoy config external/envoy/source/extensions/config_subscription/grpc/grpc_stream.h:190	StreamAggregatedResources gRPC config stream to xds-grpc closed: 13, 	thread=20`;

const web = `
{"level":30,"time":<millis>,"pid":1,"msg":"request completed","req":{"method":"GET","url":"/api/carts/4711"},"res":{"statusCode":200},"responseTime":12}
{"level":40,"time":<millis>,"pid":1,"msg":"retrying POST http://ledger:7000/api/bookings, attempt 1: upstream connect error or disconnect/reset before headers. reset reason: connection termination"}
{"level":30,"time":<millis>,"pid":1,"msg":"request completed","req":{"method":"POST","url":"/api/carts"},"res":{"statusCode":201},"responseTime":31}
{"level":30,"time":<millis>,"pid":1,"msg":"request completed","req":{"method":"GET","url":"/api/carts/4712"},"res":{"statusCode":404},"responseTime":2}`;

const ledger = `
<comma>  INFO 1 --- [nio-7000-exec-1] shop.ledger.Bookings : booked 4711
<comma>  WARN 1 --- [nio-7000-exec-2] .w.s.m.s.DefaultHandlerExceptionResolver : Resolved [org.springframework.http.converter.HttpMessageNotReadableException: JSON parse error: Unexpected end-of-input]
<comma>  INFO 1 --- [nio-7000-exec-1] shop.ledger.Bookings : booked 4712
<comma>  WARN 1 --- [nio-7000-exec-4] o.s.w.s.h.HandlerMappingIntrospector : Cache miss for REQUEST dispatch to '/actuator/health' (previous null).
<comma> ERROR 1 --- [nio-7000-exec-3] shop.ledger.Bookings : booking 4713 refused: account is locked
<comma>  WARN 1 --- [entLoopGroup-3] i.o.exporter.internal.http.HttpExporter : Failed to export spans. The request could not be executed. Full error message: Failed to connect to localhost/127.0.0.1:4318
<comma>  INFO 1 --- [nio-7000-exec-1] shop.ledger.Bookings : booked 4714`;

const rabbit = `
<plain>+00:00 [info] <0.4121.0> accepting AMQP connection <0.4121.0> (10.1.0.8:41822 -> 10.1.0.7:5672)
<plain>+00:00 [info] <0.4121.0> connection <0.4121.0> (10.1.0.8:41822 -> 10.1.0.7:5672): user 'mailer' authenticated and granted access to vhost '/'
<plain>+00:00 [warning] <0.4098.0> closing AMQP connection <0.4098.0> (10.1.0.8:41710 -> 10.1.0.7:5672, vhost: '/', user: 'mailer'):
client unexpectedly closed TCP connection
<plain>+00:00 [error] <0.4077.0> closing AMQP connection <0.4077.0> (10.1.0.9:41312 -> 10.1.0.7:5672 - billing, vhost: '/', user: 'billing'):
missed heartbeats from client, timeout: 60s
<plain>+00:00 [error] <0.4130.0> closing AMQP connection <0.4130.0> (10.0.1.4:41900 -> 10.1.0.7:5672):
{handshake_timeout,handshake}
<plain>+00:00 [error] <0.4131.0> closing AMQP connection <0.4131.0> (10.0.1.4:41912 -> 10.1.0.7:5672):
{bad_header,<<"GET / HT">>}
<plain>+00:00 [error] <0.4140.0> Channel error on connection <0.4121.0> (10.1.0.8:41822 -> 10.1.0.7:5672, vhost: '/', user: 'mailer'), channel 1:
<plain>+00:00 [error] <0.4140.0> operation queue.declare caused a channel exception precondition_failed: inequivalent arg 'x-message-ttl' for queue 'mails' in vhost '/': received none but current is the value '60000' of type 'long'
<plain>+00:00 [error] <0.4144.0> operation basic.publish caused a channel exception not_found: no exchange 'old-events' in vhost '/'
<plain>+00:00 [warning] <0.4150.0> HTTP access denied: user 'guest' - invalid credentials
<plain>+00:00 [warning] <0.4151.0> Deprecated features: \`management_metrics_collection\`: Feature \`management_metrics_collection\` is deprecated.
<plain>+00:00 [info] <0.4160.0> rabbit on node 'rabbit@rabbitmq-0' closed log file for rotation
<plain>+00:00 [info] <0.4161.0> closing AMQP connection <0.4161.0> (10.1.0.8:41999 -> 10.1.0.7:5672, vhost: '/', user: 'mailer')
<plain>+00:00 [notice] <0.86.0> alarm_handler: {clear,system_memory_high_watermark}`;

const mailer = `
{"level":"info","time":"<iso>","msg":"mail sent","id":4711}
{"level":"warn","time":"<iso>","msg":"AMQP connection closed: Error: Heartbeat timeout, reconnecting in 1 s"}
{"level":"info","time":"<iso>","msg":"connected to rabbitmq"}
{"level":"error","time":"<iso>","msg":"mail refused by recipient: 550 5.1.1 <nobody@example.com>: Recipient address rejected: User unknown"}
{"level":"warn","time":"<iso>","msg":"451 4.7.1 Greylisting in action, please come back later; message goes back to the queue"}
{"level":"info","time":"<iso>","msg":"mail sent","id":4712}`;

export const mesh: Record<string, Stack> = {
  'Istio with sidecars': {
    namespace: 'mesh',
    workloads: [
      { name: 'istio-ingressgateway', port: 8443, logs: gateway },
      {
        name: 'web',
        port: 8080,
        env: { LEDGER_URL: 'http://ledger:7000' },
        logs: web,
        sidecarLogs: { 'istio-proxy': proxy },
      },
      { name: 'ledger', port: 7000, logs: ledger },
      { name: 'istiod', port: 15012, logs: istiod },
    ],
  },
  RabbitMQ: {
    namespace: 'queues',
    workloads: [
      { name: 'rabbitmq', kind: 'StatefulSet', port: 5672, logs: rabbit },
      { name: 'mailer', env: { AMQP_URL: 'amqp://mailer@rabbitmq:5672' }, logs: mailer },
      { name: 'billing', env: { AMQP_URL: 'amqp://billing@rabbitmq:5672' }, logs: mailer },
    ],
  },
};
