import { expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { listPatches } from '../../../../src/contracts/remediation/step.ts';
import type { Ports } from '../../../../src/core/platform/ports/ports.ts';
import { dryRunPlan } from '../../../../src/core/steps/dry-run-plan.ts';
import { setupPendingApproval } from '../../../support/step-fixture.ts';

const quotaError = 'pods "x" is forbidden: exceeded quota: team, requested: pods=1, used: pods=9, limited: pods=9';

/** Wraps the cluster so that a test can reject pod creation and modify the returned workload. */
function createAdmissionStub() {
  const stub = {
    message: undefined as string | undefined,
    edit: (object: KubeObject): KubeObject => object,
    around: (ports: Ports): Ports => ({
      ...ports,
      clusters: {
        async open(id, identity) {
          const cluster = await ports.clusters.open(id, identity);
          return {
            ...cluster,
            get: async (ref) => {
              const object = await cluster.get(ref);
              return object && stub.edit(object);
            },
            patch: async (ref, ops, options) => {
              const done = await cluster.patch(ref, ops, options);
              return { ...done, object: stub.edit(done.object) };
            },
            create: async (object, options) => {
              if (stub.message !== undefined)
                throw new MendgateError('Unprocessable', stub.message, 'Reduce the request.');
              return cluster.create(object, options);
            },
          };
        },
      },
    }),
  };
  return stub;
}
const withReplicas = (replicas: number) => (object: KubeObject) => ({
  ...object,
  status: { ...(object.status as object), replicas },
});

test.each([
  ['passes if a surge pod is removed first', 'demo-image', withReplicas(9), quotaError, true],
  ['fails if there is no surge pod', 'demo-image', withReplicas(1), quotaError, false],
  ['fails if the new pod needs more resources', 'demo-memory', withReplicas(9), quotaError, false],
  [
    'fails if the error is not about a quota',
    'demo-image',
    withReplicas(9),
    'admission webhook "guard" denied the request: no',
    false,
  ],
] as const)('a dry run whose pod is rejected %s', async (_, scenario, edit, message, ok) => {
  const stub = createAdmissionStub();
  const fixture = await setupPendingApproval({ scenario, wrapPorts: stub.around });
  stub.message = message;
  stub.edit = edit;
  expect(await dryRunPlan.run(fixture.ports, fixture.input())).toEqual({ ok });
  const { dryRun } = (await fixture.proposal()).value;
  expect(dryRun).toMatchObject({ ok, rollback: { ok } });
  if (ok) expect(dryRun?.warnings.join()).toContain('a ResourceQuota is full');
});

test('a result that several steps share is stated once', async () => {
  const fixture = await setupPendingApproval();
  const { plan, dryRun: ofOneStep } = (await fixture.proposal()).value;
  const reversed = listPatches(plan).map((step) => ({
    ...step,
    changes: step.changes.map(({ path, before, after }) => ({ path, before: after, after: before })),
    patch: step.inverse,
    inverse: step.patch,
  }));
  await fixture.updateProposal({ plan: { ...plan, steps: [...plan.steps, ...reversed] } });
  await dryRunPlan.run(fixture.ports, fixture.input());
  const { dryRun } = (await fixture.proposal()).value;
  expect(dryRun).toMatchObject({ ok: true, forward: ofOneStep?.forward, rollback: ofOneStep?.rollback });
});
