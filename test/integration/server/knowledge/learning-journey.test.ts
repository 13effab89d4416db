// @module-tag slow
import { expect, test } from 'vitest';
import { scenarios } from '../../../../src/adapters/demo/scenarios.ts';
import { EpisodeList, MetricsReport, StrategyList } from '../../../../src/contracts/api/analytics.ts';
import type { ApprovalDetails } from '../../../../src/contracts/api/approvals.ts';
import { LoopStatus } from '../../../../src/contracts/api/reflexion.ts';
import { Reflection } from '../../../../src/contracts/learning/episode.ts';
import { startTestServer } from '../../../support/server/http.ts';

test('a first-time user fixes two pods, reads what was learned and simulates a reflection', async () => {
  const server = await startTestServer();
  const get = async (path: string) => (await server.send('GET', `/api/v1/${path}`, { as: 'ada' })).body;
  const post = async (path: string, body: object) =>
    (await server.send('POST', `/api/v1/${path}`, { as: 'ada', body })).body;

  const fixPod = async (namespace: 'demo-image' | 'demo-variable', errorType: string) => {
    server.demo.seed({ ...scenarios[namespace], namespace });
    server.advance(60);
    const pods = await server.demo.cluster('reader').list('Pod', namespace);
    const pod = pods.find(({ metadata }) => metadata.name.startsWith('checkout'))?.metadata.name;
    const { id } = LoopStatus.parse(await post('reflexion/process', { cluster: 'demo', namespace, pod, errorType }));
    const result = await server.until('the loop to complete', async () => {
      for (const { name, planHash } of (await get('approvals')).items as ApprovalDetails[])
        await post(`approvals/${name}/decision`, { verdict: 'approved', planHash });
      const loop = LoopStatus.parse(await get(`reflexion/workflows/${id}`));
      return loop.status === 'complete' ? loop : undefined;
    });
    expect(result).toMatchObject({ pod, success: true, requiresHuman: false, summary: { strategiesLearned: 1 } });
    return id;
  };
  const first = await fixPod('demo-image', 'ImagePullBackOff');
  const second = await fixPod('demo-variable', 'CrashLoopBackOff');

  const readMemory = async () => ({
    strategies: StrategyList.parse(await get('strategies')).items,
    episodes: EpisodeList.parse(await get('episodes')).items,
    metrics: MetricsReport.parse(await get('analytics/metrics')),
    rows: server.rowCounts(),
  });
  const memory = await readMemory();
  const learned = { version: 1, counts: { attempts: 1, successes: 1 } };
  expect(memory).toMatchObject({
    strategies: [learned, learned],
    episodes: [{ incident: second }, { incident: first }],
    metrics: { episodes: 2, successRate: 1, reflections: 2, mttrSeconds: expect.any(Number) },
  });

  const outcome = { errorType: 'ImagePullBackOff', success: true, resolutionSeconds: 45 };
  expect(Reflection.parse(await post('reflexion/simulate', outcome)).insights).not.toEqual([]);
  expect(await readMemory()).toEqual(memory);
  expect(server.errors).toEqual([]);
});
