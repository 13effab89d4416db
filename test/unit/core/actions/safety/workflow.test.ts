import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import type { Ports } from '../../../../../src/core/platform/ports/ports.ts';
import { keys } from '../../../../../src/core/platform/store/keys.ts';
import { requireItem } from '../../../../../src/core/platform/store/read.ts';
import { schemas } from '../../../../../src/core/platform/store/schemas.ts';
import { dryRunPlan } from '../../../../../src/core/steps/dry-run-plan.ts';
import { evaluatePolicyStep } from '../../../../../src/core/steps/evaluate-policy.ts';
import { replan } from '../../../../../src/core/steps/replan.ts';
import { revalidatePreconditions } from '../../../../../src/core/steps/revalidate-preconditions.ts';
import { diagnoseOffline } from '../../../../../src/runtime/local/offline-diagnosis.ts';
import { listNotices } from '../../../../support/notices.ts';
import { tenant } from '../../../../support/server/test-server.ts';
import { setupPendingApproval } from '../../../../support/step-fixture.ts';
import { object } from './world.ts';

/** Approves the demo's plan for more memory, and then changes what the cluster lists. */
async function approveBefore(change: (kind: string, objects: KubeObject[]) => KubeObject[]) {
  const fixture = await setupPendingApproval();
  await fixture.approve();
  const ports: Ports = {
    ...fixture.ports,
    clusters: {
      async open(...args) {
        const cluster = await fixture.ports.clusters.open(...args);
        const list: typeof cluster.list = async (kind, namespace) =>
          change(kind, structuredClone(await cluster.list(kind, namespace).catch(() => [])));
        return { ...cluster, list };
      },
    },
  };
  return { fixture, ports };
}

test('a refusal that appears after approval stops the plan', async () => {
  const limits = [{ type: 'Container', max: { memory: '100Mi' } }];
  const { fixture, ports } = await approveBefore((kind, objects) =>
    kind === 'LimitRange' ? [object(kind, 'sizes', { spec: { limits } })] : objects,
  );

  expect(await revalidatePreconditions.run(ports, fixture.input())).toEqual({ branch: 'changed' });
  expect((await fixture.remediation()).reason).toMatch(/safety check now refuses the plan: LimitRange sizes/);
  expect((await fixture.proposal()).value.status).toBe('invalidated');
});

test('a warning that appears after approval is shown with a new plan', async () => {
  const { fixture, ports } = await approveBefore((_, objects) =>
    objects.map((item) => {
      if (item.kind === 'Deployment') Object.assign(item.spec as object, { strategy: { type: 'Recreate' } });
      if (item.kind === 'Pod')
        Object.assign(item.status as object, { conditions: [{ type: 'Ready', status: 'True' }] });
      return item;
    }),
  );

  expect(await revalidatePreconditions.run(ports, fixture.input())).toEqual({ branch: 'changed' });
  expect((await fixture.remediation()).reason).toContain('needs a new approval');
  expect(await replan.run(ports, fixture.input())).toEqual({ branch: 'planned' });
  await dryRunPlan.run(fixture.ports, fixture.input());
  await evaluatePolicyStep.run(ports, fixture.input());
  const key = keys.proposal(tenant, fixture.incident, (await fixture.remediation()).proposal);
  const { value: proposal } = await requireItem(ports.store, schemas.proposal, key, 'proposal');
  expect(proposal.policy).toMatchObject({
    verdict: 'needs_approval',
    grounds: { type: 'warning' },
  });
  expect(listNotices(proposal).filter(({ text }) => text.includes('unavailable during the rollout'))).toHaveLength(1);
  // The new plan has the warning, so it is not replaced again.
  fixture.server.advance(1);
  expect(await revalidatePreconditions.run(ports, fixture.input())).toEqual({ branch: 'needs_approval' });
});

test.each([
  ['drain-leaves-host-path-data-behind', /order-book-\S+ keeps its data in hostPath volume order-book-disk/],
  ['image-removed-while-a-pod-runs-it', /removed from the registry: restore it or use a mirror, and keep the ready/],
  ['limit-lowered-by-vertical-autoscaler', /its template has 1Gi: VerticalPodAutoscaler reports.*minAllowed/],
  ['recovered-node-drained-beside-a-dead-one', /beech still runs ready pods while node alder is failing/],
])('offers no plan for a snapshot and says why: %s', async (name, reason) => {
  const snapshot = join(import.meta.dirname, '../../../../fixtures/unsafe-plans', name);
  const { plans, diagnosis } = await diagnoseOffline({ snapshot }, {}, { plans: true });
  expect(plans).toEqual([]);
  expect(JSON.stringify(diagnosis)).toMatch(reason);
});
