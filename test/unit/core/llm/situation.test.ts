import { expect, test } from 'vitest';
import { openDemoCluster } from '../../../../src/adapters/demo/index.ts';
import type { Alert } from '../../../../src/contracts/alerts/alert.ts';
import type { Resource } from '../../../../src/contracts/common/resource.ts';
import type { Observation } from '../../../../src/contracts/diagnosis/observation.ts';
import type { ProposedFinding } from '../../../../src/contracts/llm/investigation.ts';
import { collectClusterState } from '../../../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../../src/core/diagnosis/result.ts';
import { describeSituation, isAnsweredBy } from '../../../../src/core/llm/investigation/situation.ts';
import { loadConfig } from '../../../../src/runtime/local/offline-diagnosis.ts';
import { buildFinding } from '../../../support/llm/agent-script.ts';
import { inspector } from '../../../support/llm/store-world.ts';

const { guardrails, diagnosis: settings } = loadConfig(undefined);
const at = '2026-03-01T08:00:00.000Z';
const scope = { namespace: 'shop' };
const demo = openDemoCluster({ path: ':memory:', clock: { now: () => at }, scenarios: ['demo-healthy'] });
const clusterState = await collectClusterState({
  cluster: demo.cluster('reader'),
  source: 'demo',
  at,
  scope,
  settings,
});
demo.close();
const diagnosis = toDiagnosis(diagnose(clusterState, scope));

const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const toAlert = (title: string, resource: Resource = cart): Alert => ({
  source: 'manual',
  senderId: title,
  status: 'firing',
  title,
  labels: {},
  resource,
});
const toError = (example: string): Observation => ({
  type: 'log',
  resource: cart,
  from: 'log',
  example,
  severity: 'error',
  count: 5,
  age: 'new',
  isOngoing: true,
});
const observe = (alerts: Alert[], error: string) =>
  describeSituation(
    { scope, clusterState, guardrails, inspector, diagnosis: { ...diagnosis, observations: [toError(error)] } },
    { alerts: [toAlert('Errors'), ...alerts] },
    [],
  );

const fault = buildFinding({ observations: [] });
const [sameError, newError] = ['request 77 timed out', 'disk is full'];

test.each<[string, boolean, ProposedFinding | null, Alert[], string]>([
  ['another alert about the workload', true, fault, [toAlert('Latency')], sameError],
  ['an alert about its Service', true, fault, [toAlert('Latency', { ...cart, kind: 'Service' })], sameError],
  ['a new error without a new alert', true, fault, [], newError],
  ['an alert about another workload', false, fault, [toAlert('Errors', { ...cart, name: 'web' })], sameError],
  ['another alert with a new error', false, fault, [toAlert('Latency')], newError],
  ['another alert, if it found no cause', false, null, [toAlert('Latency')], sameError],
  ['a new error, if it found nothing to do', false, { ...fault, needsNoAction: true }, [], newError],
])("whether the model's answer covers %s is %s", (_, isAnswered, finding, alerts, error) => {
  const situation = observe([], 'request 12 timed out');
  const earlier = { status: 'answered' as const, steps: [], observations: [], finding, situation };
  expect(isAnsweredBy(observe(alerts, error), earlier)).toBe(isAnswered);
});
