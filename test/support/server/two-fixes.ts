import { type Scenario, scenarios } from '../../../src/adapters/demo/index.ts';

/** Returns `demo-image` with a release that also added a label, so that a rollback differs from restoring the image. */
export function buildTwoFixScenario(): Scenario {
  const scenario = structuredClone(scenarios['demo-image']);
  const release = scenario.workloads.find(({ name }) => name === 'checkout')?.revisions.at(-1);
  if (release === undefined) throw new Error('demo-image has no release of checkout');
  release.template.metadata = { labels: { ...release.template.metadata?.labels, version: '1.5.0' } };
  return scenario;
}
