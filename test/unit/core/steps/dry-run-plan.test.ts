import { expect, test } from 'vitest';
import { MendgateError } from '../../../../src/contracts/common/errors.ts';
import type { AnyKind, KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { leaveToUser, listPatches } from '../../../../src/contracts/remediation/step.ts';
import { dryRunSteps } from '../../../../src/core/execution/dry-run.ts';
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

test('an admission error is excused only by an earlier step that changes an object which may cause it', async () => {
  const fixture = await setupPendingApproval();
  const { value: proposal } = await fixture.proposal();
  const [step = expect.unreachable()] = listPatches(proposal.plan);
  const webhook = 'ValidatingWebhookConfiguration/guard';
  const [namespace, quota, limits] = ['Namespace/shop', 'ResourceQuota/team', 'LimitRange/defaults'];
  const [account, backend] = ['ServiceAccount/team', 'Deployment/checker'];
  const objects = [webhook, namespace, quota, limits, account, backend, 'ServiceAccount/other', 'ConfigMap/team'];

  async function passesAfter(object: string, message: string): Promise<boolean> {
    const [kind, name] = object.split('/') as [AnyKind, string];
    const earlier = leaveToUser({ ...step, ref: { ...step.ref, kind, name } }, 'it has no permission');
    const open: Ports['clusters']['open'] = async (id, identity) => ({
      ...(await fixture.ports.clusters.open(id, identity)),
      patch: () => Promise.reject(new MendgateError('Unprocessable', message, 'Correct the request.')),
    });
    const { dryRun } = await dryRunSteps({
      ports: { ...fixture.ports, clusters: { open } },
      proposal: { ...proposal, plan: { ...proposal.plan, steps: [earlier, step] } },
      now: fixture.server.now(),
    });
    return dryRun.ok;
  }

  const cases: [string, string[]][] = [
    ['failed calling webhook "guard": no endpoints available for service "checker"', [webhook, namespace, backend]],
    ['admission webhook "guard" denied the request: exceeded its budget', [webhook, namespace]],
    ['violates PodSecurity "restricted:latest": privileged', [webhook, namespace]],
    ['unable to validate against any security context constraint', [webhook, namespace]],
    [quotaError, [quota]],
    ['failed quota: team: must specify limits.cpu', [quota, limits]],
    ['maximum memory usage per Container is 1Gi, but limit is 2Gi', [quota, limits]],
    ['serviceaccount "team" not found', [account]],
    ['unable to create new content in namespace shop because it is being terminated', []],
    ['spec.replicas: Invalid value: -1', []],
  ];
  for (const [message, causes] of cases) {
    const results = await Promise.all(objects.map((object) => passesAfter(object, message)));
    expect
      .soft(
        objects.filter((_, index) => results[index]),
        message,
      )
      .toEqual(causes);
  }
});
