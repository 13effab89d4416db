import { expect, test } from 'vitest';
import { createEvidenceClient } from '../../../../src/adapters/evidence/client.ts';
import { limitSelectors } from '../../../../src/adapters/evidence/prometheus/limit-selectors.ts';
import type { EvidenceClient } from '../../../../src/core/platform/ports/evidence-sources.ts';
import { startFakePrometheus } from '../../../support/fakes/fake-prometheus.ts';
import { openReads } from '../../../support/llm/reads-fixture.ts';
import { at, listShopProjects, loadShopCluster } from '../../../support/llm/shop-cluster.ts';
import { buildMcpServer, buildMetricStore } from '../../../support/llm/source-clients.ts';

const cluster = await loadShopCluster();
const namespaces = ['shop', 'data', 'archive'];
const limit = 'namespace=~"shop|data|archive",exported_namespace=~"|shop|data|archive"';

const openProject = (project: string | undefined, sources: EvidenceClient[]) =>
  openReads({ cluster, at, sources, ownership: { projects: listShopProjects('prod'), cluster: 'prod', project } });

test("a shared Prometheus receives a project's query only with the project's namespaces", async () => {
  const { url, requests } = await startFakePrometheus([]);
  const { run } = await openProject('SHOP', [createEvidenceClient('shared', { type: 'prometheus', url })]);
  await run('metric_query', { query: 'sum by (pod) (up{namespace="payroll"})' });
  expect(await run('metric_query', { query: 'sum(up' })).toContain('cannot be limited');
  expect(requests.map(({ query }) => query)).toEqual([`sum by (pod) (up{${limit},namespace="payroll"})`]);
});

test.each([
  { project: 'SHOP', isProjectSource: false, offered: [] },
  { project: 'SHOP', isProjectSource: true, offered: ['metric_query', 'mcp'] },
  { project: undefined, isProjectSource: false, offered: ['metric_query', 'mcp'] },
])('sources that cannot limit a query are offered as in %j', async ({ project, isProjectSource, offered }) => {
  const sources = [buildMetricStore([]), buildMcpServer({})].map((source) => ({ ...source, isProjectSource }));
  const names = (await openProject(project, sources)).tools.map(({ name }) => name);
  expect(names.filter((name) => name === 'metric_query' || name === 'mcp')).toEqual(offered);
});

test.each([
  ['up or down{}', `up{${limit}} or down{${limit}}`],
  ['count({__name__=~".+"})', `count({${limit},__name__=~".+"})`],
  ['{"http.requests"}', `{${limit},"http.requests"}`],
  ['max_over_time(rate(a[5m] offset 1h)[1h:])', `max_over_time(rate(a{${limit}}[5m] offset 1h)[1h:])`],
  ['topk(scalar(a), b * on (pod) c)', `topk(scalar(a{${limit}}), b{${limit}} * on (pod) c{${limit}})`],
  ['label_replace(a, "namespace", "shop", "", "#{")', `label_replace(a{${limit}}, "namespace", "shop", "", "#{")`],
])('every selector of %s is limited', (query, limited) => {
  expect(limitSelectors(query, namespaces)).toBe(limited);
});

test.each(['up # \r or salaries', 'up{a="\n}', 'up{a="b" or namespace="payroll"}', 'info(up)', 'up) or (salaries'])(
  'the query %j is refused',
  (query) => {
    expect(() => limitSelectors(query, namespaces)).toThrow('cannot be limited');
  },
);

test('a query is refused without a valid namespace', () => {
  expect(() => limitSelectors('up', ['.*'])).toThrow('no namespace');
});
