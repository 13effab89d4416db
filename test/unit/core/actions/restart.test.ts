import { expect, test } from 'vitest';
import type { Json } from '../../../../src/contracts/common/json.ts';
import { draftAction } from '../../../../src/core/actions/draft.ts';
import { findAction } from '../../../../src/core/actions/registry.ts';
import { toSteps } from '../../../../src/core/planning/build-plan.ts';
import { app, deployment, guardrails, podTemplate, toState } from '../../../support/builders/actions.ts';

const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const settings = { kind: 'ConfigMap', namespace: 'shop', name: 'settings' };
const workload = deployment(podTemplate(app({ envFrom: [{ configMapRef: { name: 'settings' } }] })));
const managedFields = [{ manager: 'helm', operation: 'Apply' }];
const cluster = toState(
  { ...workload, metadata: { ...workload.metadata, managedFields } },
  {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace: 'shop', name: 'settings', uid: 'u-settings' },
    data: { MODE: 'fast' },
  },
);

const call = (id: string, params: Record<string, Json> = {}, target = cart) => ({ id, params, target });
const patch = (path: string, value: string, target = cart) =>
  call('object.patch', { edits: [{ path, value }] }, target);
const annotate = (name: string) => patch(`spec.template.metadata.annotations[${name}]`, '2026-03-06T12:00:00Z');
const restart = call('workload.restart');
const thenRestart = (first: Json) => call('plan.sequence', { steps: [first, restart] });
const reversible = { effect: 'reversible' };
const restarting = { effect: 'restart' };

test.for<[string, ReturnType<typeof call>, object[]]>([
  ['a restart has no rollback', restart, [restarting]],
  ['a patch that only restarts has no rollback', annotate('kubectl.kubernetes.io/restartedAt'), [restarting]],
  ['another annotation has a rollback', annotate('example.com/expires'), [reversible]],
  [
    'the rollback of scaling does not repeat a restart',
    thenRestart(call('workload.scale', { replicas: 4 })),
    [reversible, restarting],
  ],
  [
    'a restart that loads a ConfigMap is repeated after its rollback',
    thenRestart(patch('data.MODE', 'safe', settings)),
    [reversible, { ...reversible, rollBackLast: true }],
  ],
  [
    'an edit that also loads a ConfigMap gives up its fields, so that the next deployment has no conflict',
    call('plan.sequence', { steps: [patch('data.MODE', 'safe', settings), annotate('checksum/config'), restart] }),
    [reversible, { rollBackLast: true, appliedBy: 'helm' }],
  ],
])('%s', ([, { id, params, target }, steps]) => {
  const draft = draftAction(findAction(id) ?? expect.unreachable(), { params }, { target, cluster, guardrails });
  expect('refused' in draft ? draft : toSteps(draft, 'llm')).toMatchObject(steps);
});
