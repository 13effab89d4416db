import type { Stack } from './builders.ts';

const spring = `
<iso>  INFO 1 --- [orders] [nio-8080-exec-4] shop.orders.Placement                    : order 4711 placed
<iso>  WARN 1 --- [orders] [ool-1 housekeeper] com.zaxxer.hikari.pool.HikariPool        : HikariPool-1 - Thread starvation or clock leap detected (housekeeper delta=1m2s118ms).
<iso>  WARN 1 --- [orders] [nio-8080-exec-4] com.zaxxer.hikari.pool.PoolBase          : HikariPool-1 - Failed to validate connection org.postgresql.jdbc.PgConnection@4f1c2a (This connection has been closed.). Possibly consider using a shorter maxLifetime value.
<iso>  INFO 1 --- [orders] [nio-8080-exec-5] shop.orders.Placement                    : order 4712 placed
<iso>  INFO 1 --- [orders] [freshExecutor-0] com.netflix.discovery.DiscoveryClient    : Disable delta property : false
<iso>  INFO 1 --- [orders] [freshExecutor-0] c.n.d.s.r.aws.ConfigClusterResolver      : Resolving eureka endpoints via configuration
<iso>  INFO 1 --- [orders] [freshExecutor-0] c.n.d.s.t.d.RedirectingEurekaHttpClient  : Request execution error. endpoint=DefaultEndpoint{ serviceUrl='http://eureka:8761/eureka/}, exception=I/O error on GET request for "http://eureka:8761/eureka/apps/delta": eureka:8761 failed to respond stacktrace=org.springframework.web.client.ResourceAccessException: I/O error on GET request for "http://eureka:8761/eureka/apps/delta": eureka:8761 failed to respond
<iso>  WARN 1 --- [orders] [freshExecutor-0] c.n.d.s.t.d.RetryableEurekaHttpClient    : Request execution failed with message: I/O error on GET request for "http://eureka:8761/eureka/apps/delta": eureka:8761 failed to respond
<iso>  INFO 1 --- [orders] [freshExecutor-0] com.netflix.discovery.DiscoveryClient    : The response status is 200
<iso>  WARN 1 --- [orders] [nio-8080-exec-7] .w.s.m.s.DefaultHandlerExceptionResolver : Resolved [org.springframework.web.HttpRequestMethodNotSupportedException: Request method 'GET' is not supported]
<iso>  WARN 1 --- [orders] [nio-8080-exec-7] .m.m.a.ExceptionHandlerExceptionResolver : Resolved [org.springframework.web.servlet.resource.NoResourceFoundException: No static resource favicon.ico.]
<iso>  INFO 1 --- [orders] [nio-8080-exec-8] o.apache.coyote.http11.Http11Processor   : Error parsing HTTP request header
 Note: further occurrences of HTTP request parsing errors will be logged at DEBUG level.

java.lang.IllegalArgumentException: Invalid character found in method name [0x160x030x010x000xee]. HTTP method names must be tokens
	at org.apache.coyote.http11.Http11InputBuffer.parseRequestLine(Http11InputBuffer.java:409)
	at org.apache.coyote.http11.Http11Processor.service(Http11Processor.java:270)
<iso> ERROR 1 --- [orders] [nio-8080-exec-9] o.a.c.c.C.[.[.[/].[dispatcherServlet]    : Servlet.service() for servlet [dispatcherServlet] in context with path [] threw exception [org.apache.catalina.connector.ClientAbortException: java.io.IOException: Broken pipe] with root cause

java.io.IOException: Broken pipe
	at java.base/sun.nio.ch.SocketDispatcher.write0(Native Method)
	at java.base/sun.nio.ch.SocketDispatcher.write(SocketDispatcher.java:62)
<iso>  WARN 1 --- [orders] [nio-8080-exec-2] o.h.engine.jdbc.spi.SqlExceptionHelper   : SQL Error: 0, SQLState: 23505
<iso> ERROR 1 --- [orders] [nio-8080-exec-2] o.h.engine.jdbc.spi.SqlExceptionHelper   : ERROR: duplicate key value violates unique constraint "orders_reference_key"
  Detail: Key (reference)=(a-4711) already exists.
<iso>  INFO 1 --- [orders] [nio-8080-exec-5] shop.orders.Placement                    : order 4713 placed`;

const eureka = `
<iso>  INFO 1 --- [a-EvictionTimer] c.n.e.registry.AbstractInstanceRegistry  : Running the evict task with compensationTime 0ms
<iso>  INFO 1 --- [nio-8761-exec-3] c.n.e.registry.AbstractInstanceRegistry  : Registered instance ORDERS/orders:8080 with status UP (replication=false)
<iso>  WARN 1 --- [nio-8761-exec-4] c.n.e.registry.AbstractInstanceRegistry  : DS: Registry: lease doesn't exist, registering resource: ORDERS - orders:8080
<iso>  WARN 1 --- [nio-8761-exec-4] c.n.eureka.resources.InstanceResource    : Not Found (Renew): ORDERS - orders:8080
<iso>  WARN 1 --- [eerNodesUpdater] c.n.eureka.cluster.PeerEurekaNodes       : The replica size seems to be empty. Check the route 53 DNS Registry
<iso>  INFO 1 --- [a-EvictionTimer] c.n.e.registry.AbstractInstanceRegistry  : Evicting 1 items (expired=1, evictionLimit=1)
<iso>  WARN 1 --- [a-EvictionTimer] c.n.e.registry.AbstractInstanceRegistry  : DS: Registry: expired lease for ORDERS/orders-5f9:8080
<iso>  INFO 1 --- [a-EvictionTimer] c.n.e.registry.AbstractInstanceRegistry  : Cancelled instance ORDERS/orders-5f9:8080 (replication=false)
<iso>  WARN 1 --- [nio-8761-exec-5] c.n.e.registry.AbstractInstanceRegistry  : No self preservation: renewals are lesser than the threshold
<iso> ERROR 1 --- [get_localhost-3] c.n.e.cluster.ReplicationTaskProcessor   : Network level connection to peer localhost; retrying after delay
com.sun.jersey.api.client.ClientHandlerException: java.net.ConnectException: Connection refused
	at com.sun.jersey.client.apache4.ApacheHttpClient4Handler.handle(ApacheHttpClient4Handler.java:187)`;

const django = `
10.1.0.4 - - [<clf>] "GET /courses/ HTTP/1.1" 200 8121 "https://learn.example/" "Mozilla/5.0"
10.1.0.4 - - [<clf>] "GET /courses/41/ HTTP/1.1" 200 4121 "https://learn.example/" "Mozilla/5.0"
[<plain>] ERROR [django.security.DisallowedHost:124] Invalid HTTP_HOST header: '10.1.0.7:8000'. You may need to add '10.1.0.7' to ALLOWED_HOSTS.
Traceback (most recent call last):
  File "/usr/local/lib/python3.12/site-packages/django/core/handlers/exception.py", line 55, in inner
    response = get_response(request)
  File "/usr/local/lib/python3.12/site-packages/django/http/request.py", line 151, in get_host
    raise DisallowedHost(msg)
django.core.exceptions.DisallowedHost: Invalid HTTP_HOST header: '10.1.0.7:8000'. You may need to add '10.1.0.7' to ALLOWED_HOSTS.
10.0.1.9 - - [<clf>] "GET / HTTP/1.1" 400 143 "-" "zgrab/0.x"
[<plain>] WARNING [django.request:241] Not Found: /wp-login.php
10.0.1.9 - - [<clf>] "GET /wp-login.php HTTP/1.1" 404 179 "-" "Mozilla/5.0"
[<plain>] WARNING [django.security.csrf:241] Forbidden (CSRF cookie not set.): /accounts/login/
10.0.1.9 - - [<clf>] "POST /accounts/login/ HTTP/1.1" 403 2869 "-" "python-requests/2.31"
[<plain>] WARNING [django.request:241] Bad Request: /api/enrol/
10.1.0.4 - - [<clf>] "POST /api/enrol/ HTTP/1.1" 400 41 "https://learn.example/" "Mozilla/5.0"
[<plain>] WARNING [py.warnings:112] /usr/local/lib/python3.12/site-packages/django/db/models/fields/__init__.py:1595: RuntimeWarning: DateTimeField Course.begins received a naive datetime (2026-03-03 00:00:00) while time zone support is active.
[<plain>] [7] [INFO] Autorestarting worker after current request.
[<plain>] [7] [INFO] Worker exiting (pid: 7)
[<plain>] [41] [INFO] Booting worker with pid: 41
10.1.0.4 - - [<clf>] "GET /courses/42/ HTTP/1.1" 200 4098 "https://learn.example/" "Mozilla/5.0"`;

const celery = `
[<comma>: INFO/MainProcess] Task courses.tasks.remind[4f1c] received
[<comma>: INFO/ForkPoolWorker-2] Task courses.tasks.remind[4f1c] succeeded in 0.21s: None
[<comma>: INFO/ForkPoolWorker-2] Task courses.tasks.sync_calendar[4f1d] retry: Retry in 60s: ConnectTimeout(MaxRetryError("HTTPSConnectionPool(host='calendar.partner.example', port=443): Max retries exceeded with url: /v1 (Caused by ConnectTimeoutError('Connection to calendar.partner.example timed out. (connect timeout=5)'))"))
[<comma>: INFO/ForkPoolWorker-1] Task courses.tasks.sync_calendar[4f1d] succeeded in 1.41s: None
[<comma>: WARNING/MainProcess] consumer: Connection to broker lost. Trying to re-establish the connection...
Traceback (most recent call last):
  File "/usr/local/lib/python3.12/site-packages/celery/worker/consumer/consumer.py", line 340, in start
    blueprint.start(self)
  File "/usr/local/lib/python3.12/site-packages/redis/connection.py", line 555, in read_response
    raise ConnectionError(SERVER_CLOSED_CONNECTION_ERROR)
redis.exceptions.ConnectionError: Connection closed by server.
[<comma>: INFO/MainProcess] Connected to redis://redis:6379/0
[<comma>: INFO/MainProcess] mingle: searching for neighbors
[<comma>: INFO/MainProcess] mingle: all alone
[<comma>: INFO/MainProcess] missed heartbeat from celery@worker-5f9
[<comma>: ERROR/ForkPoolWorker-2] Task courses.tasks.grade[4f1e] raised unexpected: DoesNotExist('Submission matching query does not exist.')
Traceback (most recent call last):
  File "/usr/local/lib/python3.12/site-packages/celery/app/trace.py", line 453, in trace_task
    R = retval = fun(*args, **kwargs)
  File "/app/courses/tasks.py", line 41, in grade
    submission = Submission.objects.get(pk=pk)
courses.models.Submission.DoesNotExist: Submission matching query does not exist.
[<comma>: WARNING/MainProcess] /usr/local/lib/python3.12/site-packages/celery/worker/consumer/consumer.py:508: CPendingDeprecationWarning: The broker_connection_retry configuration setting will no longer determine whether broker connection retries are made during startup in Celery 6.0 and above.
[<comma>: INFO/MainProcess] Task courses.tasks.remind[4f20] received
[<comma>: INFO/ForkPoolWorker-2] Task courses.tasks.remind[4f20] succeeded in 0.19s: None`;

const redis = `
1:M <redis> * 10000 changes in 60 seconds. Saving...
1:M <redis> * Background saving started by pid 41
41:C <redis> * DB saved on disk
1:M <redis> * Background saving terminated with success`;

const rails = `
I, [<iso> #1]  INFO -- : [4f1c] Started GET "/posts/4711" for 10.1.0.4 at 2026-03-03 09:41:00 +0000
I, [<iso> #1]  INFO -- : [4f1c] Processing by PostsController#show as HTML
I, [<iso> #1]  INFO -- : [4f1c] Completed 200 OK in 12ms (Views: 8.1ms | ActiveRecord: 2.0ms | Allocations: 4121)
I, [<iso> #1]  INFO -- : [4f1d] Started GET "/wp-login.php" for 10.0.1.9 at 2026-03-03 09:42:00 +0000
F, [<iso> #1] FATAL -- : [4f1d]   
[4f1d] ActionController::RoutingError (No route matches [GET] "/wp-login.php"):
[4f1d]   
F, [<iso> #1] FATAL -- : [4f1e]   
[4f1e] ActiveRecord::RecordNotFound (Couldn't find Post with 'id'=99999):
[4f1e]   
[4f1e] app/controllers/posts_controller.rb:12:in 'PostsController#show'
I, [<iso> #1]  INFO -- : [4f1f] Completed 404 Not Found in 3ms (ActiveRecord: 0.4ms | Allocations: 812)
W, [<iso> #1]  WARN -- : [4f20] Can't verify CSRF token authenticity.
I, [<iso> #1]  INFO -- : [4f20] Completed 422 Unprocessable Content in 1ms (ActiveRecord: 0.0ms | Allocations: 212)
F, [<iso> #1] FATAL -- : [4f20] ActionController::InvalidAuthenticityToken (Can't verify CSRF token authenticity.):
<plain> +0000 HTTP parse error, malformed request: #<Puma::HttpParserError: Invalid HTTP format, parsing fails. Are you trying to open an SSL connection to a non-SSL Puma?>
F, [<iso> #1] FATAL -- : [4f21] ActionDispatch::Http::MimeNegotiation::InvalidType ("../../etc/passwd" is not a valid MIME type):
E, [<iso> #1] ERROR -- : [ActionDispatch::HostAuthorization::DefaultResponseApp] Blocked hosts: 10.1.0.7:3000
I, [<iso> #1]  INFO -- : [4f22] Completed 200 OK in 9ms (Views: 6.1ms | ActiveRecord: 1.0ms | Allocations: 3121)`;

const sidekiq = `
INFO  <iso> pid=1 tid=4f1 class=DigestJob jid=4f1c2a: start
INFO  <iso> pid=1 tid=4f1 class=DigestJob jid=4f1c2a elapsed=0.412: done
INFO  <iso> pid=1 tid=4f2 class=WebhookJob jid=4f1c2b: start
INFO  <iso> pid=1 tid=4f2 class=WebhookJob jid=4f1c2b elapsed=10.012: fail
WARN  <iso> pid=1 tid=4f2: {"context":"Job raised exception","job":{"retry":true,"queue":"default","class":"WebhookJob","args":[4711],"jid":"4f1c2b","retry_count":2}}
WARN  <iso> pid=1 tid=4f2: Net::OpenTimeout: execution expired
WARN  <iso> pid=1 tid=4f2: /usr/local/lib/ruby/3.3.0/net/http.rb:1603:in 'initialize'
INFO  <iso> pid=1 tid=4f3 class=DigestJob jid=4f1c2c: start
WARN  <iso> pid=1 tid=4f3: {"context":"Job raised exception","job":{"retry":true,"queue":"default","class":"DigestJob","args":[4712],"jid":"4f1c2c"}}
WARN  <iso> pid=1 tid=4f3: ActiveRecord::Deadlocked: PG::TRDeadlockDetected: ERROR:  deadlock detected
WARN  <iso> pid=1 tid=4f3: ActiveJob::DeserializationError: Error while trying to deserialize arguments: Couldn't find User with 'id'=41
ERROR <iso> pid=1 tid=4f4: heartbeat: Connection reset by peer
INFO  <iso> pid=1 tid=4f1 class=DigestJob jid=4f1c2d elapsed=0.398: done`;

const storefront = String.raw`
{"level":30,"time":<millis>,"pid":1,"hostname":"storefront","req":{"method":"GET","url":"/p/4711"},"res":{"statusCode":200},"responseTime":21,"msg":"request completed"}
{"level":40,"time":<millis>,"pid":1,"hostname":"storefront","err":{"type":"Error","message":"socket hang up","code":"ECONNRESET","stack":"Error: socket hang up\n    at connResetException (node:internal/errors:720:14)\n    at Socket.socketOnEnd (node:_http_client:525:23)"},"msg":"GET http://catalog:8080/products/4711 failed, attempt 1 of 3"}
{"level":30,"time":<millis>,"pid":1,"hostname":"storefront","req":{"method":"GET","url":"/p/4711"},"res":{"statusCode":200},"responseTime":121,"msg":"request completed"}
(node:1) MaxListenersExceededWarning: Possible EventEmitter memory leak detected. 11 close listeners added to [TLSSocket]. Use emitter.setMaxListeners() to increase limit
(node:1) [DEP0040] DeprecationWarning: The ${'`punycode`'} module is deprecated. Please use a userland alternative instead.
{"level":50,"time":<millis>,"pid":1,"hostname":"storefront","err":{"type":"AxiosError","message":"Request failed with status code 404","code":"ERR_BAD_REQUEST"},"msg":"product 99999 is not there"}
{"level":50,"time":<millis>,"pid":1,"hostname":"storefront","err":{"type":"BadRequestError","message":"request aborted","code":"ECONNABORTED"},"msg":"request aborted"}
{"level":50,"time":<millis>,"pid":1,"hostname":"storefront","err":{"type":"JsonWebTokenError","message":"jwt expired"},"msg":"session is over"}
{"level":40,"time":<millis>,"pid":1,"hostname":"storefront","err":{"type":"AxiosError","message":"timeout of 2000ms exceeded","code":"ECONNABORTED"},"msg":"GET http://reviews:8080/4711 was late, the page is shown without reviews"}
{"level":50,"time":<millis>,"pid":1,"hostname":"storefront","err":{"type":"SyntaxError","message":"Unexpected token 'o', \"[object Object]\" is not valid JSON"},"msg":"POST /api/cart: body cannot be read"}
{"level":30,"time":<millis>,"pid":1,"hostname":"storefront","req":{"method":"GET","url":"/p/4712"},"res":{"statusCode":200},"responseTime":18,"msg":"request completed"}`;

const catalog = `
[Nest] 1  - 03/03/2026, 9:41:00 AM     LOG [Products] 41 products served
[Nest] 1  - 03/03/2026, 9:42:00 AM    WARN [Products] cache miss for 4711
[Nest] 1  - 03/03/2026, 9:43:00 AM   ERROR [ExceptionsHandler] Cannot read properties of undefined (reading 'price')
TypeError: Cannot read properties of undefined (reading 'price')
    at Products.find (/app/dist/products.js:41:22)
[Nest] 1  - 03/03/2026, 9:44:00 AM     LOG [Products] 41 products served
[Nest] 1  - 03/03/2026, 9:45:00 AM     LOG [Products] 12 products served
[Nest] 1  - 03/03/2026, 9:46:00 AM   ERROR [ExceptionsHandler] Unauthorized
[Nest] 1  - 03/03/2026, 9:47:00 AM   ERROR [RpcExceptionsHandler] Error: read ECONNRESET
[Nest] 1  - 03/03/2026, 9:48:00 AM    WARN [Products] ForbiddenException: Forbidden resource
[Nest] 1  - 03/03/2026, 9:49:00 AM     LOG [Products] 7 products served`;

export const applications: Record<string, Stack> = {
  'Spring Boot with Hikari and Eureka': {
    namespace: 'shop',
    workloads: [
      {
        name: 'orders',
        port: 8080,
        env: { SPRING_DATASOURCE_URL: 'jdbc:postgresql://db:5432/orders', EUREKA_URL: 'http://eureka:8761/eureka' },
        logs: spring,
      },
      { name: 'eureka', port: 8761, logs: eureka },
      { name: 'db', port: 5432, logs: '<plain> UTC [41] LOG:  checkpoint starting: time' },
    ],
  },
  'Django with Celery and Redis': {
    namespace: 'learn',
    workloads: [
      { name: 'web', port: 8000, env: { CELERY_BROKER_URL: 'redis://redis:6379/0' }, logs: django },
      { name: 'worker', env: { CELERY_BROKER_URL: 'redis://redis:6379/0' }, logs: celery },
      { name: 'redis', port: 6379, logs: redis },
    ],
  },
  'Rails with Sidekiq': {
    namespace: 'blog',
    workloads: [
      { name: 'web', port: 3000, env: { REDIS_URL: 'redis://redis:6379/0' }, logs: rails },
      { name: 'sidekiq', env: { REDIS_URL: 'redis://redis:6379/0' }, logs: sidekiq },
      { name: 'redis', port: 6379, logs: redis },
    ],
  },
  'Node.js services with retries': {
    namespace: 'store',
    workloads: [
      {
        name: 'storefront',
        port: 3000,
        env: { CATALOG_URL: 'http://catalog:8080', REVIEWS_URL: 'http://reviews:8080' },
        logs: storefront,
      },
      { name: 'catalog', port: 8080, logs: catalog },
      { name: 'reviews', port: 8080, logs: catalog },
    ],
  },
};
