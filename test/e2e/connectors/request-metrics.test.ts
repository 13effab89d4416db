// Verifies fixes of `cart` with a real Prometheus, which holds the series of real instrumentation libraries.
import { describe, expect, onTestFinished, test } from 'vitest';
import { resolvePayload } from '../../../src/adapters/demo/alerts.ts';
import { createEvidenceClient } from '../../../src/adapters/evidence/client.ts';
import { readDefaultConfig } from '../../../src/adapters/filesystem/default-config.ts';
import { secondsBetween, toMillis } from '../../../src/contracts/common/time.ts';
import { isStillMeasured } from '../../../src/contracts/remediation/verification.ts';
import { signalBudget } from '../../../src/core/diagnosis/collect/run-queries.ts';
import type { EvidenceClient } from '../../../src/core/platform/ports/evidence-sources.ts';
import { formatSamples, type Target, type Traffic } from '../../support/connectors/request-series.ts';
import { startBackfilledPrometheus } from '../../support/connectors/servers.ts';
import { startTestServer } from '../../support/server/http.ts';
import { defaultConfigDir, findPendingApproval } from '../../support/server/test-server.ts';
import { at, ranAt, shop, startFix, toMoment } from '../../unit/core/execution/verification/fixtures.ts';

const withRoutes = [
  'express-prom-bundle-paths',
  'spring-boot',
  'opentelemetry',
  'opentelemetry-old',
  'promhttp',
  'go-grpc-prometheus',
  'flask',
  'fastapi',
  'django',
];
const healthy = { '/items': 2, '/checkout': 1, '/healthz': 0.2 };
const outage = { '/items': 0.6, '/items?do=fail': 1.4, '/checkout': 1, '/healthz': 0.2 };

/** The fault begins ten minutes before the fix. */
const play =
  (fault: Record<string, number>, after: Record<string, number>, usual: Record<string, number> = healthy): Traffic =>
  (second) => {
    if (second < -600) return usual;
    return second < 0 ? fault : after;
  };

/** Starts a Prometheus, and returns a function that opens it as a source. */
async function startPrometheus(openMetrics: string) {
  const { host, port, stop } = await startBackfilledPrometheus(openMetrics);
  onTestFinished(stop);
  return (matcher?: string) =>
    createEvidenceClient('shop-metrics', { type: 'prometheus', url: `http://${host}:${port}`, matcher });
}
const format = (...targets: Target[]) => formatSamples(targets, toMillis(ranAt) / 1000);
const serve = async (...targets: Target[]) => (await startPrometheus(format(...targets)))();

/** Checks a fix that makes the pods ready every 20 seconds, until its verdict or for five minutes. */
async function verify(source: EvidenceClient, probePath = '/healthz') {
  const containers = [{ name: 'app', readinessProbe: { httpGet: { path: probePath, port: 80 } } }];
  const state = { source, pods: shop().pods.map((pod) => ({ ...pod, spec: { containers } })) };
  const { check } = await startFix({ before: state });
  for (let seconds = 10; ; seconds += 20) {
    const verification = await check(toMoment(shop(state), seconds));
    if (!isStillMeasured(verification) || seconds > 300) return `${verification.verdict}: ${verification.message}`;
  }
}

async function readLatest(source: EvidenceClient) {
  const series = await source.read?.('metrics', { namespace: 'shop', at: at(-10), budget: signalBudget });
  return series?.map(({ name, labels, values }) => [name, labels.workload, Math.round(values?.at(-1)?.[1] ?? NaN)]);
}

const locate = (source: EvidenceClient) => source.locateRequestMetrics?.({ at: at(-10), budget: signalBudget });

test.for(withRoutes)('the series of %s tell a right fix from a useless one', async (library) => {
  const rare = { '/items': 4.9, '/checkout?do=fail': 0.1, '/healthz': 0.2 };
  const open = await startPrometheus(
    format(
      // The fix replaces the pod, and with it all series.
      { library, labels: { fix: 'right' }, traffic: play(outage, outage), to: 15 },
      { library, labels: { fix: 'right', pod: 'cart-7c9f8d6b54-m2q8z' }, traffic: () => healthy, from: 15 },
      { library, labels: { fix: 'useless' }, traffic: play(outage, outage) },
      { library, labels: { fix: 'rare' }, traffic: play(rare, rare) },
    ),
  );
  expect(await verify(open('fix="right"'))).toMatch(/^recovered: Before the fix, 70 % of .*items of Deployment/i);
  expect(await verify(open('fix="useless"'))).toMatch(/^still_failing: .* (69|70|71) % of .*items/i);
  expect(await verify(open('fix="rare"'))).toMatch(/^still_failing: .* 100 % of .*checkout/i);
  // The diagnosis includes health checks and scrapes, and counts no request twice.
  expect((await readLatest(open('fix="useless"')))?.slice(0, 2)).toEqual([
    ['requests_per_second', 'cart', 3],
    ['request_success_percent', 'cart', expect.toBeOneOf([56, 57])],
  ]);
});

test.for(withRoutes.filter((name) => name !== 'spring-boot'))('slow answers are failures in %s', async (library) => {
  const slow = { '/items?do=slow': 2, '/checkout': 1 };
  const open = await startPrometheus(
    format(
      { library, labels: { fix: 'right' }, traffic: play(slow, healthy) },
      { library, labels: { fix: 'useless' }, traffic: play(slow, slow) },
    ),
  );
  expect(await verify(open('fix="right"'))).toMatch(/^recovered/);
  expect(await verify(open('fix="useless"'))).toMatch(/^still_failing/);
});

describe('routes', () => {
  const library = 'spring-boot';
  const down = { '/items?do=fail': 2, '/healthz?do=fail': 1 };
  test.for<[string, Traffic, RegExp, string?]>([
    ['only health checks are answered after the fix', play(down, { '/healthz': 1 }), /^unverified/],
    [
      'only the checks of a load balancer on another route are answered',
      play({ '/items?do=fail': 2, '/checkout?do=fail': 0.5 }, { '/checkout': 0.5 }),
      /^unverified/,
    ],
    ['only health checks failed', play({ ...healthy, '/healthz?do=fail': 0.2 }, healthy), /^looks_healthy/],
    [
      'another route starts to fail',
      play(outage, { '/items': 2, '/checkout': 0.5, '/checkout?do=fail': 0.5 }),
      /^still_failing: .*other routes/,
    ],
    [
      'another route has always failed',
      (second) => ({ ...play(outage, healthy)(second), '/checkout': 0, '/checkout?do=fail': 0.5 }),
      /^recovered/,
    ],
    ['an outage of more than an hour ends', play(outage, healthy, outage), /^recovered/],
    ['users fail on the path that the kubelet probes', play(outage, outage), /^still_failing/, '/items'],
  ])('the verdict if %s', async ([, traffic, expected, probePath]) => {
    expect(await verify(await serve({ library, traffic }), probePath)).toMatch(expected);
  });
});

test('a metric without routes confirms nothing once only health checks are answered', async () => {
  const traffic = play({ '/items?do=fail': 3, '/healthz': 0.3 }, { '/healthz': 0.3 });
  expect(await verify(await serve({ library: 'express-prom-bundle', traffic }))).toMatch(/^unverified/);
});

test('new pods may answer slowly at first', async () => {
  const traffic: Traffic = (second) =>
    second > 0 && second < 90 ? { '/items?do=slow': 2 } : play(outage, healthy)(second);
  expect(await verify(await serve({ library: 'flask', traffic }))).toMatch(/^recovered/);
});

describe('scrapes', () => {
  const target = { library: 'flask', traffic: play(outage, healthy) };

  test('a minute apart confirm a recovery', async () => {
    expect(await verify(await serve({ ...target, scrapeSeconds: 60 }))).toMatch(/^recovered/);
  });

  test('that have stopped give no verdict, and the source is named', async () => {
    expect(await verify(await serve({ ...target, to: 30 }))).toMatch(/^unverified: .*source shop-metrics/);
  });

  test('that were missed leave their time and its requests uncounted', async () => {
    const source = await serve({ ...target, isScraped: (second) => second < 0 || second > 90 });
    const range = { from: at(0), to: at(135) };
    const query = { namespace: 'shop', workload: 'cart', services: [], range, slotSeconds: 15, budget: signalBudget };
    const [counter] = (await source.countRequests?.(query)) ?? [];
    const slots = counter?.slots.filter(({ route }) => route === '/items');
    expect(slots?.map(({ to, total }) => [to - toMillis(ranAt) / 1000, total])).toEqual([
      [120, 30],
      [135, 30],
    ]);
  });
});

describe('labels', () => {
  const samples = format({ library: 'express-prom-bundle', traffic: play(outage, outage) });
  const name = 'http_request_duration_seconds';
  /** Renames the metric, and replaces the status label with the labels of a success and of a failure. */
  const rewrite = (metric: string, served: string, failed: string) =>
    samples.replaceAll(name, metric).replaceAll('status_code="200"', served).replaceAll('status_code="500"', failed);
  const istio = 'reporter="destination",destination_workload_namespace="shop",destination_workload="cart"';
  const toIstio = (served: string, failed: string) =>
    rewrite('istio_request_duration_milliseconds', `${istio},${served}`, `${istio},${failed}`);
  const nginx = 'exported_namespace="shop",exported_service="cart",path="/"';
  const aspNet = 'http_route="api/items/{id}",http_response_status_code';

  test.for<[string, string]>([
    ['any name', rewrite(name, 'rc="200",port="443",build="503"', 'rc="502",port="443",build="503"')],
    ['an unusual failure', rewrite(name, 'status="ok"', 'status="timeout"')],
    ['ASP.NET', rewrite('http_server_request_duration_seconds', `${aspNet}="200"`, `${aspNet}="500"`)],
    [
      'gRPC numbers',
      rewrite('rpc_server_duration_milliseconds', 'rpc_grpc_status_code="0"', 'rpc_grpc_status_code="14"'),
    ],
    ['Istio', toIstio('response_code="200"', 'response_code="0"')],
    [
      'gRPC in Istio',
      toIstio('response_code="200",grpc_response_status="0"', 'response_code="200",grpc_response_status="14"'),
    ],
    [
      'Linkerd',
      rewrite('response', 'direction="inbound",status_code="200"', 'direction="inbound",status_code="503"').replaceAll(
        'response_count',
        'response_total',
      ),
    ],
    [
      'ingress-nginx',
      rewrite(
        'nginx_ingress_controller_request_duration_seconds',
        `${nginx},status="200"`,
        `${nginx},status="504"`,
      ).replaceAll('pod="cart-', 'pod="nginx-'),
    ],
  ])('show failures with %s', async ([, openMetrics]) => {
    const source = (await startPrometheus(openMetrics))();
    expect(await verify(source)).toMatch(/^still_failing: .* 4[345] % of/);
    expect(await locate(source)).toEqual(['shop']);
  });

  test.for<[string, string]>([
    ['has no status', rewrite(name, 'worker="a",port="443"', 'worker="b",port="443"')],
    ['counts calls to other servers', rewrite('http_client_request_duration_seconds', 'code="200"', 'code="500"')],
  ])('say nothing about success if the metric %s', async ([, openMetrics]) => {
    const source = (await startPrometheus(openMetrics))();
    expect(await verify(source)).toMatch(/^looks_healthy/);
    expect((await readLatest(source))?.map(([metric]) => metric)).not.toContain('request_success_percent');
    expect(await locate(source)).toEqual([]);
  });

  test('of Kubernetes and of the monitoring stack are not taken for those of a service', async () => {
    const inNamespace = (namespace: string) => samples.replace('# EOF\n', '').replaceAll('"shop"', `"${namespace}"`);
    const server = `prometheus_build_info{namespace="metrics"} 1 ${toMillis(at(-20)) / 1000}\n`;
    const open = await startPrometheus(inNamespace('kube-system') + inNamespace('metrics') + server + samples);
    expect(await locate(open())).toEqual(['shop']);
  });

  test('confirm nothing if every request is rejected after the fix', async () => {
    const failing = { '/items?do=fail': 2 };
    const text = format({ library: 'express-prom-bundle', traffic: play(failing, healthy, failing) });
    const open = await startPrometheus(text.replaceAll('status_code="200"', 'status_code="404"'));
    expect(await verify(open())).toMatch(/^unverified/);
    const range = { from: at(60), to: at(75) };
    const query = { namespace: 'shop', workload: 'cart', services: [], range, slotSeconds: 15, budget: signalBudget };
    const [counter] = (await open().countRequests?.(query)) ?? [];
    expect(counter?.slots).toContainEqual(expect.objectContaining({ total: 0, rejected: 48 }));
  });

  test('of a mesh and a library give one series of each kind', async () => {
    const open = await startPrometheus(
      samples.replace('# EOF\n', '') + toIstio('response_code="200"', 'response_code="503"'),
    );
    expect((await readLatest(open()))?.map(([metric]) => metric)).toEqual([
      'requests_per_second',
      'request_success_percent',
      'request_latency_p90_milliseconds',
    ]);
  });
});

describe('an incident with only a pod alert', { timeout: 120_000 }, () => {
  const approvedAt = '2026-03-01T08:02:00.000Z';
  const failing = play({ '/items': 0.6, '/items?do=fail': 1.4 }, { '/items': 0.6, '/items?do=fail': 1.4 });
  const twoClusters: Target[] = [
    { library: 'promhttp', labels: { cluster: 'prod' }, traffic: failing },
    { library: 'promhttp', labels: { cluster: 'other' }, traffic: () => ({ '/items': 60 }) },
  ];

  test.for<[string, Target[], string, RegExp, string?]>([
    [
      'express-prom-bundle counts failures',
      [{ library: 'express-prom-bundle', traffic: failing }],
      'still_failing',
      /70 %/,
    ],
    ['Spring Boot counts failures', [{ library: 'spring-boot', traffic: failing }], 'still_failing', /70 %/],
    ['two clusters match', twoClusters, 'unverified', /shop-metrics.*several clusters.*`matcher` to cluster=/],
    ['a matcher selects one of two clusters', twoClusters, 'still_failing', /70 %/, 'cluster="prod"'],
  ])('is not recovered if %s', async ([, targets, verdict, message, matcher]) => {
    const source = (await startPrometheus(formatSamples(targets, toMillis(approvedAt) / 1000)))(matcher);
    const { recovery } = readDefaultConfig(defaultConfigDir, defaultConfigDir).config;
    const server = await startTestServer({
      config: (config) => ({ ...config, recovery }),
      wrapPorts: (ports) => ({ ...ports, evidence: { open: async () => [source] } }),
    });
    const alert = server.alertPayload();
    await server.deliver(alert);
    const request = await server.until('a plan', () => findPendingApproval(server));
    server.advance(secondsBetween(server.now(), approvedAt));
    await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    await server.untilApplied();
    for (let second = 0; second < 200; second += 5) {
      if (second === 30) await server.deliver(resolvePayload(alert, server.now()));
      server.advance(5);
      await server.drain();
    }
    const completed = (await server.log(request.incident)).find(({ event }) => event === 'verification_completed');
    expect(completed?.detail).toMatchObject({ verdict });
    expect(JSON.stringify(completed)).toMatch(message);
  });
});

test('the diagnosis reads no metrics if series of several clusters match', async () => {
  const target = { library: 'flask', traffic: () => healthy };
  const open = await startPrometheus(format({ ...target, labels: { k8s_cluster_name: 'a' } }, target));
  await expect(readLatest(open())).rejects.toThrow('several clusters');
  expect(await readLatest(open('k8s_cluster_name="a"'))).toContainEqual(['request_success_percent', 'cart', 100]);
});
