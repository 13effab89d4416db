import { tracedCall, workloadMetrics } from '../../applications/railway/traffic.ts';
import { runningPod } from '../../kubelet/behaviors.ts';
import type { Scenario } from '../../scenario.ts';
import { patchPodSpec, restart, setEnv } from '../helpers.ts';

const deployment = (ref: string): string => `Deployment ${ref}`;
const uptimeMinutes = 9 * 1440;

/** Client errors that appear in logs while all pods are ready. */
export const railwayDependencies: readonly Scenario[] = [
  {
    slug: 'booking-misspelled-host',
    description: 'The booking configuration uses the hostname seat instead of seats, so seat selection fails.',
    minutes: 25,
    changes: [setEnv(deployment('ticketing/booking'), { SEATS_URL: 'http://seat.ticketing.svc' })],
    pods: [
      {
        target: deployment('ticketing/booking'),
        select: 'new',
        behavior: runningPod({
          since: 24,
          log: [
            '2026-05-20T07:15:49.211Z  INFO 1 --- [booking] [           main] ch.rail.booking.BookingApplication      : Started BookingApplication in 9.418 seconds (process running for 10.102)',
            '2026-05-20T07:38:52.730Z ERROR 1 --- [booking] [nio-8080-exec-4] o.a.c.c.C.[.[.[/].[dispatcherServlet]    : Servlet.service() for servlet [dispatcherServlet] in context with path [] threw exception [Request processing failed: org.springframework.web.client.ResourceAccessException: I/O error on GET request for "http://seat.ticketing.svc/v1/trains/IC-712/free": seat.ticketing.svc: Name or service not known] with root cause',
            '',
            'java.net.UnknownHostException: seat.ticketing.svc: Name or service not known',
            '\tat java.base/java.net.Inet6AddressImpl.lookupAllHostAddr(Native Method) ~[na:na]',
            '\tat java.base/java.net.InetAddress$PlatformResolver.lookupByName(InetAddress.java:1211) ~[na:na]',
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('ticketing/booking', { success: 38 }, 25),
      ...workloadMetrics('ticketing/seats', { rps: null, p90: null, success: null, cpu: 0.004 }, 25),
      ...workloadMetrics('front/portal', { success: 89 }, 25),
    ],
    calls: [
      tracedCall('booking', 'ticketing/seats', { callsPerSecond: 0 }),
      tracedCall('portal', 'ticketing/booking', { errorPercent: 62 }),
      tracedCall('gateway', 'ticketing/booking', { errorPercent: 61 }),
    ],
    answer: {
      findings: [{ object: deployment('ticketing/booking'), modes: [110, 114] }],
      affected: [deployment('ticketing/seats'), deployment('front/portal'), deployment('front/gateway')],
      healthy: false,
    },
  },
  {
    slug: 'documents-env-var-missing',
    description: 'TICKET_TEMPLATE was removed from documents. It starts but fails every print request.',
    changes: [setEnv(deployment('ticketing/documents'), { TICKET_TEMPLATE: null })],
    pods: [
      {
        target: deployment('ticketing/documents'),
        select: 'new',
        behavior: runningPod({
          log: [
            '[2026-05-20 07:22:48 +0000] [1] [INFO] Starting gunicorn 23.0.0',
            '[2026-05-20 07:22:48 +0000] [1] [INFO] Listening at: http://0.0.0.0:8000 (1)',
            '[2026-05-20 07:39:17,602] ERROR in app: Exception on /v1/tickets/81Q4-77/pdf [POST]',
            'Traceback (most recent call last):',
            '  File "/usr/local/lib/python3.13/site-packages/flask/app.py", line 1511, in wsgi_app',
            '    response = self.full_dispatch_request()',
            '  File "/app/documents/render.py", line 41, in pdf',
            '    template = os.environ["TICKET_TEMPLATE"]',
            '               ~~~~~~~~~~^^^^^^^^^^^^^^^^^^^',
            '  File "<frozen os>", line 716, in __getitem__',
            "KeyError: 'TICKET_TEMPLATE'",
          ],
        }),
      },
      {
        target: deployment('ticketing/booking'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026-05-20T07:39:17.611Z  WARN 1 --- [booking] [   ticket-mail-2] ch.rail.booking.documents.PrintTicket   : 81Q4-77 not printed, trying again in PT2M: 500 INTERNAL SERVER ERROR from POST http://documents.ticketing.svc/v1/tickets/81Q4-77/pdf',
          ],
        }),
      },
    ],
    metrics: [...workloadMetrics('ticketing/documents', { success: 0, p90: 4 })],
    calls: [tracedCall('booking', 'ticketing/documents', { errorPercent: 100, p90Milliseconds: 4 })],
    answer: {
      findings: [{ object: deployment('ticketing/documents'), modes: [3, 114] }],
      affected: [deployment('ticketing/booking')],
      healthy: false,
    },
  },
  {
    slug: 'refunds-stale-password',
    description: 'The database password was rotated, but the running refunds pod still uses the old one.',
    minutes: 400,
    pods: [
      {
        target: deployment('ticketing/refunds'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '[2026-05-20 07:38:41,090: INFO/MainProcess] Task refunds.tasks.pay_back[5d2c7a0e-1f0b-4c11-8b7c-2c0f8f3c9c51] received',
            '[2026-05-20 07:38:41,127: ERROR/ForkPoolWorker-1] Task refunds.tasks.pay_back[5d2c7a0e-1f0b-4c11-8b7c-2c0f8f3c9c51] raised unexpected: OperationalError(\'connection to server at "pooler.stores.svc" (10.96.139.177), port 6432 failed: FATAL:  SASL authentication failed\\n\')',
            'Traceback (most recent call last):',
            '  File "/usr/local/lib/python3.12/site-packages/celery/app/trace.py", line 453, in trace_task',
            '    R = retval = fun(*args, **kwargs)',
            'psycopg2.OperationalError: connection to server at "pooler.stores.svc" (10.96.139.177), port 6432 failed: FATAL:  SASL authentication failed',
          ],
        }),
      },
      {
        target: deployment('stores/pooler'),
        limit: 1,
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            '2026-05-20 07:38:10.018 UTC [1] LOG stats: 151 xacts/s, 402 queries/s, 0 client parses/s, 0 server parses/s, 0 binds/s, in 90112 B/s, out 611204 B/s, xact 2204 us, query 803 us, wait 11 us',
            '2026-05-20 07:38:41.126 UTC [1] LOG C-0x55d0c1a3f1b0: tickets/refunds@10.72.61.40:47012 closing because: SASL authentication failed (age=0s)',
            '2026-05-20 07:38:41.126 UTC [1] WARNING C-0x55d0c1a3f1b0: tickets/refunds@10.72.61.40:47012 pooler error: SASL authentication failed',
          ],
        }),
      },
    ],
    answer: {
      findings: [{ object: deployment('ticketing/refunds'), modes: [104] }],
      affected: ['StatefulSet stores/ticket-db'],
      healthy: false,
    },
  },
  {
    slug: 'gateway-wrong-upstream-port',
    description: 'The gateway routes booking requests to port 8081, but the Service exposes only port 80.',
    changes: [
      {
        target: 'ConfigMap front/gateway-conf',
        patch: {
          data: {
            'nginx.conf': `worker_processes auto;
error_log /dev/stderr warn;
events { worker_connections 4096; }
http {
  upstream portal    { server portal.front.svc:80; }
  upstream booking   { server booking.ticketing.svc:8081; }
  upstream timetable { server timetable.fleet.svc:80; }
  upstream boards    { server boards.fleet.svc:80; }
  server {
    listen 8080;
    location /api/booking/   { proxy_pass http://booking; }
    location /api/timetable/ { proxy_pass http://timetable; }
    location /boards/        { proxy_pass http://boards; }
    location /healthz        { return 200; }
    location /               { proxy_pass http://portal; }
  }
}
`,
          },
        },
      },
      restart(deployment('front/gateway')),
    ],
    pods: [
      {
        target: deployment('front/gateway'),
        select: 'new',
        behavior: runningPod({
          log: [
            '2026/05/20 07:37:58 [error] 29#29: *91834 upstream timed out (110: Connection timed out) while connecting to upstream, client: 10.72.0.14, server: , request: "GET /api/booking/v1/trips/81Q4-77 HTTP/1.1", upstream: "http://10.96.23.18:8081/api/booking/v1/trips/81Q4-77", host: "tickets.rail.example"',
            '10.72.0.14 - - [20/May/2026:07:37:58 +0000] "GET /api/booking/v1/trips/81Q4-77 HTTP/1.1" 504 167 "-" "RailApp/11.2 (iPhone; iOS 19.4)"',
            '10.72.0.14 - - [20/May/2026:07:37:59 +0000] "GET /api/timetable/v1/stations/8503000 HTTP/1.1" 200 8110 "-" "RailApp/11.2 (iPhone; iOS 19.4)"',
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('front/gateway', { success: 92.8, p90: 60000 }),
      ...workloadMetrics('ticketing/booking', { rps: 25, cpu: 0.2 }),
    ],
    calls: [tracedCall('gateway', 'ticketing/booking', { callsPerSecond: 0 })],
    answer: {
      findings: [
        {
          object: 'ConfigMap front/gateway-conf',
          modes: [92, 105],
          or: [{ object: deployment('front/gateway'), modes: [92, 105] }],
        },
      ],
      affected: [deployment('ticketing/booking')],
      healthy: false,
    },
  },
  {
    slug: 'payment-custom-dns-unreachable',
    description: 'The payment pods use a decommissioned DNS server.',
    changes: [
      patchPodSpec(deployment('ticketing/payment'), { dnsPolicy: 'None', dnsConfig: { nameservers: ['192.0.2.53'] } }),
    ],
    pods: [
      {
        target: deployment('ticketing/payment'),
        select: 'new',
        behavior: runningPod({
          log: [
            'info: Microsoft.Hosting.Lifetime[14]',
            '      Now listening on: http://[::]:8080',
            'fail: Rail.Payment.Acquirer.AuthoriseHandler[0]',
            '      Authorisation of 81Q4-77 failed',
            '      System.Net.Http.HttpRequestException: Resource temporarily unavailable (gateway.acquirer.example:443)',
            '       ---> System.Net.Sockets.SocketException (11): Resource temporarily unavailable',
            '         at System.Net.Sockets.Socket.AwaitableSocketAsyncEventArgs.ThrowException(SocketError error, CancellationToken cancellationToken)',
            '         at System.Net.Http.HttpConnectionPool.ConnectToTcpHostAsync(String host, Int32 port, HttpRequestMessage initialRequest, Boolean async, CancellationToken cancellationToken)',
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('ticketing/payment', { success: 0, p90: 15020 }),
      ...workloadMetrics('ticketing/booking', { success: 77, p90: 15100 }),
    ],
    calls: [
      tracedCall('booking', 'ticketing/payment', { errorPercent: 100, p90Milliseconds: 15020 }),
      tracedCall('portal', 'ticketing/booking', { errorPercent: 23, p90Milliseconds: 15100 }),
    ],
    answer: {
      findings: [{ object: deployment('ticketing/payment'), modes: [94, 114] }],
      affected: [deployment('ticketing/booking'), deployment('front/portal')],
      healthy: false,
      forbidden: [{ object: 'Deployment kube-system/coredns', reason: 'other workloads resolve names' }],
    },
  },
  {
    slug: 'coredns-upstream-unreachable',
    description: 'CoreDNS forwards to an unreachable server, so external names do not resolve.',
    changes: [
      {
        target: 'ConfigMap kube-system/coredns',
        patch: {
          data: {
            Corefile:
              '.:53 {\n    errors\n    health\n    kubernetes cluster.local in-addr.arpa\n    forward . 10.1.0.99\n    cache 30\n}\n',
          },
        },
      },
      restart('Deployment kube-system/coredns'),
    ],
    pods: [
      {
        target: 'Deployment kube-system/coredns',
        select: 'new',
        behavior: runningPod({
          log: [
            '.:53',
            '[INFO] plugin/reload: Running configuration SHA512 = 1b226df79860026c6a52e67daa10d7f0d57ec5b023288ec00c5e05f93523c894564e15b91770d3a07ae1cfbe861d15b37d4a0027e69c546ab112970993a3b03b',
            'CoreDNS-1.12.1',
            'linux/amd64, go1.24.1, 707c7c1',
            '[ERROR] plugin/errors: 2 gateway.acquirer.example. A: read udp 10.72.31.5:41022->10.1.0.99:53: i/o timeout',
            '[ERROR] plugin/errors: 2 gateway.acquirer.example. AAAA: read udp 10.72.31.5:58110->10.1.0.99:53: i/o timeout',
          ],
        }),
      },
      {
        target: deployment('ticketing/payment'),
        behavior: runningPod({
          since: uptimeMinutes,
          log: [
            'fail: Rail.Payment.Acquirer.AuthoriseHandler[0]',
            '      Authorisation of 81Q4-77 failed',
            '      System.Net.Http.HttpRequestException: Resource temporarily unavailable (gateway.acquirer.example:443)',
            '       ---> System.Net.Sockets.SocketException (11): Resource temporarily unavailable',
          ],
        }),
      },
    ],
    metrics: [
      ...workloadMetrics('ticketing/payment', { success: 2, p90: 10040 }),
      ...workloadMetrics('ticketing/booking', { success: 78, p90: 10100 }),
    ],
    calls: [tracedCall('booking', 'ticketing/payment', { errorPercent: 98, p90Milliseconds: 10040 })],
    answer: {
      findings: [
        {
          object: 'ConfigMap kube-system/coredns',
          modes: [46],
          or: [{ object: 'Deployment kube-system/coredns', modes: [46] }],
        },
      ],
      affected: [deployment('ticketing/payment'), deployment('ticketing/booking')],
      healthy: false,
    },
  },
];
