import { expect, test } from 'vitest';
import { findClient, findDuration } from '../../../../../src/core/evidence/logs/access-fields.ts';
import { parseLogEntries } from '../../../../../src/core/evidence/logs/entries.ts';

const combined =
  '10.0.0.7 - - [01/Mar/2026:08:00:00 +0000] "GET /cart?took=9s HTTP/1.1" 200 15 "https://shop.example/"';

test.each<[string, string, string | undefined, number | undefined]>([
  ['the combined format', `${combined} "Mozilla/5.0 (X11) Chrome/120.0"`, 'Mozilla', undefined],
  ['ingress-nginx', `${combined} "curl/8.5.0" 82 0.250 [shop-cart-80] [] 10.1.0.4:80 15 0.249 200 5f3a`, 'curl', 250],
  ['Traefik', `${combined} "mendgate-probe" 7 "cart@kubernetes" "http://10.1.0.4:80" 250ms`, 'mendgate', 250],
  [
    'Envoy',
    '[2026-03-01T08:00:00.000Z] "GET /cart HTTP/1.1" 200 - via_upstream - "-" 0 15 250 249 "-" "Envoy/HC"',
    'Envoy',
    250,
  ],
  ['Gin', '[GIN] 2026/03/01 - 08:00:00 | 200 |   250.5µs |   10.0.0.7 | GET      "/cart"', undefined, 0.2505],
  ['Express', 'GET /cart 200 250.125 ms - 15', undefined, 250.125],
  ['logfmt', 'method=GET path=/cart status=200 duration=2.5s', undefined, 2500],
  ['Fastify', '{"method":"GET","url":"/cart","statusCode":200,"responseTime":250.125}', undefined, 250.125],
  ['JSON with a unit', '{"method":"GET","path":"/cart","status":200,"duration_ms":2.5}', undefined, 2.5],
  [
    'Caddy',
    '{"request":{"proto":"HTTP/2.0","method":"GET","uri":"/cart","headers":{"User-Agent":["okhttp/4.12"]}},"duration":0.25,"status":200}',
    'okhttp',
    250,
  ],
  ['JSON in nanoseconds', '{"method":"GET","uri":"/cart","status":200,"latency":250000000}', undefined, 250],
])('reads the client and the duration of a request in %s', (_, line, client, milliseconds) => {
  const [entry = expect.unreachable()] = parseLogEntries(line, '2026-03-01T08:00:00.000Z');
  expect([findClient(entry), findDuration(entry)]).toEqual([client, milliseconds && expect.closeTo(milliseconds)]);
});

test.each([
  ['Traefik', '{"OriginStatus":0,"DownstreamStatus":503,"RequestMethod":"GET","RequestPath":"/cart"}'],
  ['ECS', '{"http":{"request":{"method":"GET"},"response":{"status_code":503}},"url":{"path":"/cart"}}'],
  ['OpenTelemetry', '{"http.request.method":"GET","url.path":"/cart","http.response.status_code":503}'],
  ['Google Cloud', '{"httpRequest":{"requestMethod":"GET","requestUrl":"https://shop.example/cart","status":503}}'],
  [
    'HAProxy',
    '10.0.0.7:4711 [01/Mar/2026:08:00:00.000] web cart/a 0/0/-1/-1/3 503 217 - - SC-- 1/1/0/0/3 0/0 "GET /cart HTTP/1.1"',
  ],
])('reads the status and the path of a request in the format of %s', (_, line) => {
  expect(parseLogEntries(line, '2026-03-01T08:00:00.000Z')[0]?.request).toEqual({ status: 503, path: '/cart' });
});
