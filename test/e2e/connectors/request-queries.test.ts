// A team's own queries for requests, against a real Prometheus.

import { describe, expect, test } from 'vitest';
import { RequestPreview, type RequestQueries } from '../../../src/contracts/probes/request-queries.ts';
import { incidentPartition, prefixes } from '../../../src/core/platform/store/keys.ts';
import { loadItems } from '../../../src/core/platform/store/read.ts';
import { schemas } from '../../../src/core/platform/store/schemas.ts';
import { type Checkouts, checkoutQueries, startCheckoutPrometheus } from '../../support/connectors/checkouts.ts';
import { type HttpTestServer, startTestServer } from '../../support/server/http.ts';
import { tenant } from '../../support/server/test-server.ts';

const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const getNow = (server: HttpTestServer) => Date.parse(server.now()) / 1000;
const failing: Checkouts = { lost: [0.7, 0.7] };
const fixed: Checkouts = { lost: [0.7, 0] };
const twoClusters = (own: Checkouts): Checkouts[] => [
  { ...own, labels: 'namespace="shop",cluster="a"' },
  { lost: [0, 0], labels: 'namespace="shop",cluster="b"' },
];

async function putSource(server: HttpTestServer, options: object, project?: string, name = 'metrics'): Promise<void> {
  const body = { config: { type: 'prometheus', ...options }, project };
  expect((await server.send('PUT', `/api/v1/evidence-sources/${name}`, { as: 'owner', body })).status).toBe(200);
}

async function save(server: HttpTestServer, requests: RequestQueries, target = cart) {
  const { body, headers } = await server.send('GET', '/api/v1/settings/probes', { as: 'owner' });
  return server.send('PUT', '/api/v1/settings/probes', {
    as: 'owner',
    headers: { 'if-match': `${headers.etag}` },
    body: { ...(body.document as object), verify: [{ target, requests }] },
  });
}

describe('the verdict on a fix', () => {
  interface Case {
    checkouts: Checkouts[];
    queries?: Partial<RequestQueries>;
    kind?: string;
    matcher?: string;
    afterFix?(server: HttpTestServer, stopSource: () => Promise<void>): Promise<unknown>;
  }

  /** Returns the message of the first verdict, or of the first report that the fix is not verified. */
  async function verify({ checkouts, queries, kind = cart.kind, matcher, afterFix }: Case): Promise<string> {
    const server = await startTestServer();
    const request = await server.openApprovalRequest();
    const { url, stop } = await startCheckoutPrometheus(getNow(server), checkouts);
    await putSource(server, { url, matcher });
    // A second source has none of the series.
    if (matcher) await putSource(server, { url, matcher: 'cluster="none"' }, undefined, 'other');
    expect((await save(server, { ...checkoutQueries, ...queries }, { ...cart, kind })).status).toBe(200);
    await server.decide(request, { as: 'ada', body: { verdict: 'approved', planHash: request.planHash } });
    await server.untilApplied();
    await afterFix?.(server, stop);
    return server.until('a verdict', async () => {
      const partition = incidentPartition(tenant, request.incident);
      const [stored] = await loadItems(server.ports.store, schemas.verification, partition, prefixes.verification);
      const { verdict = 'pending', reason, message } = stored?.value ?? {};
      return verdict === 'pending' || reason === 'confirming' ? undefined : `${verdict}: ${message}`;
    });
  }

  const recovered = /^recovered: .*70 % of the counted requests to Deployment shop\/cart failed/;
  const stillFailing = /^still_failing: .*% of the counted requests to Deployment shop\/cart failed/;
  const withoutCounts = /^(?!unverified|.*counted requests)/;
  const unpaid = `${checkoutQueries.totalQuery} - sum(rate(checkouts_total{outcome="paid"}[5m]))`;

  test.for<[string, Case, RegExp]>([
    ['the new pod has no series for failures', { checkouts: [fixed] }, recovered],
    ['the failures continue, by the queries of a Service', { checkouts: [failing], kind: 'Service' }, stillFailing],
    [
      'the new pod has no series for successes',
      { checkouts: [{ lost: [1, 1] }], queries: { errorQuery: unpaid } },
      stillFailing,
    ],
    ['several clusters match', { checkouts: twoClusters(fixed) }, /^unverified: .*metrics.*several clusters/],
    ["the source's matcher selects one cluster", { checkouts: twoClusters(fixed), matcher: 'cluster="a"' }, recovered],
    [
      'the query for failures matches nothing',
      { checkouts: [failing], queries: { errorQuery: 'rate(typo[5m])' } },
      withoutCounts,
    ],
    [
      'the query for all requests matches nothing',
      { checkouts: [fixed], queries: { totalQuery: 'rate(typo[5m]) or vector(0)' } },
      withoutCounts,
    ],
    ['the source is stale', { checkouts: [{ ...fixed, until: 0 }] }, /^unverified: .*source metrics/],
    ['the source is gone', { checkouts: [fixed], afterFix: (_, stop) => stop() }, /^unverified: .*metrics/],
    [
      'the queries are edited to hide the failures',
      {
        checkouts: [failing],
        afterFix: (server) => save(server, { ...checkoutQueries, errorQuery: 'rate(typo[5m])' }),
      },
      /^unverified: /,
    ],
  ])('if %s', async ([, options, expected]) => {
    expect(await verify(options)).toMatch(expected);
  });
});

describe('the preview', () => {
  async function setUp(checkouts: Checkouts[], listOthers?: (now: number) => string[]) {
    const server = await startTestServer();
    const { url } = await startCheckoutPrometheus(getNow(server), checkouts, listOthers?.(getNow(server)));
    await putSource(server, { url });
    const send = (body: object, as: 'ada' | 'vera' = 'ada') =>
      server.send('POST', '/api/v1/diagnoses/requests', { as, body: { target: cart, ...body } });
    const preview = async (requests?: Partial<RequestQueries> | null) =>
      RequestPreview.parse((await send({ requests: requests && { ...checkoutQueries, ...requests } })).body);
    return { server, url, send, preview };
  }

  test('shows the series and counts of queries, and their mistakes', async () => {
    const { server, send, preview } = await setUp([failing]);
    expect((await preview()).problems).toEqual([expect.stringContaining('recognizes no metric')]);
    const shown = await preview({});
    expect(shown).toMatchObject({
      counters: [
        {
          source: 'metrics',
          now: { total: 240, failed: 168 },
          lastHour: { total: 14_400, failed: 1680 },
          matches: [{ count: 2 }, { query: 'errorQuery', count: 1, series: [{ outcome: 'lost' }] }],
        },
      ],
      problems: [],
      notes: [],
    });
    const { totalQuery, errorQuery } = checkoutQueries;
    expect((await preview({ totalQuery: errorQuery, errorQuery: totalQuery })).problems).toEqual([
      expect.stringContaining('more failures than requests'),
    ]);
    expect((await preview({ totalQuery: 'rate(typo[5m])' })).problems[0]).toContain('totalQuery matches nothing');
    expect((await preview({ errorQuery: 'rate(typo[5m])' })).notes[0]).toContain('errorQuery matches nothing');
    expect((await send({ target: { ...cart, name: 'crat' } })).status).toBe(404);
    expect((await send({}, 'vera')).status).toBe(403);

    const refused = await save(server, { totalQuery, errorQuery: 'sum(rate(' });
    expect(refused.status).toBe(400);
    expect(JSON.stringify(refused.body)).toContain('verify.0.requests.errorQuery has a syntax error at character 10');
    await save(server, checkoutQueries);
    expect(await preview()).toEqual(shown);
    expect((await preview(null)).counters).toEqual([]);
  });

  test('shows what Mendgate recognizes', async () => {
    const series = 'http_requests_total{namespace="shop",pod="cart-0",route="/cart",status_code="500"}';
    const { preview } = await setUp([], (now) =>
      Array.from({ length: 20 }, (_, index) => `${series} ${15 * index} ${now - 290 + 15 * index}`),
    );
    expect(await preview()).toMatchObject({
      counters: [
        { name: 'http_requests_total', now: { total: 60, failed: 60 }, matches: [{ series: [{ route: '/cart' }] }] },
      ],
      problems: [],
    });
  });

  test.for<[string, Checkouts[]]>([
    ['series of several clusters match (cluster="a", cluster="b")', twoClusters(failing)],
    ['Source metrics has no recent sample', [{ ...failing, until: -900 }]],
  ])('reports: %s', async ([problem, checkouts]) => {
    expect((await (await setUp(checkouts)).preview({})).problems).toEqual([expect.stringContaining(problem)]);
  });

  test("reads only a project's namespaces, unless the source is its own", async () => {
    const { server, url, preview } = await setUp([failing, { ...failing, labels: 'namespace="bank"' }]);
    const project = { id: 'SHOP', scopes: [{ cluster: 'demo', namespace: 'shop' }] };
    await server.send('POST', '/api/v1/projects', { as: 'owner', body: project });
    const shared = await preview({});
    expect(shared.counters[0]?.now?.total).toBe(240);
    expect(JSON.stringify(shared)).not.toContain('bank');
    await putSource(server, { url }, project.id);
    expect((await preview({})).counters[0]?.now?.total).toBe(480);
  });
});
