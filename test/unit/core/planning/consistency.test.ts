// Each forged plan is one that a function with write access to an incident could store.
import { describe, expect, test } from 'vitest';
import type { PatchOp } from '../../../../src/contracts/common/json.ts';
import { emptyGuardSettings } from '../../../../src/contracts/config/guard.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import type { Plan, SourcedCall } from '../../../../src/contracts/remediation/plan.ts';
import type { FieldChange, PatchStep, PlanStep, RunbookPlanStep } from '../../../../src/contracts/remediation/step.ts';
import { RunbookDefinition } from '../../../../src/contracts/runbooks/definition.ts';
import { buildCreateStep, buildEvictStep, buildPatchStep } from '../../../../src/core/actions/kubernetes-steps.ts';
import { createEmptyState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { buildPlan, createEmptyAnalysis } from '../../../../src/core/planning/build-plan.ts';
import { findContentViolation } from '../../../../src/core/planning/consistency/content.ts';
import { findInconsistency } from '../../../../src/core/planning/consistency/find-inconsistency.ts';
import { presentPlan } from '../../../../src/core/planning/diff.ts';
import { toGitStep } from '../../../../src/core/planning/managed-objects.ts';
import { compileRunbook } from '../../../../src/core/planning/runbooks/compile.ts';
import { findRunbookViolation } from '../../../../src/core/planning/runbooks/consistency.ts';
import { loadCommandGuard } from '../../../../src/core/policy/command-guard/guard.ts';
import { app, deployment, guardrails, podTemplate, toState } from '../../../support/builders/actions.ts';

const cart = deployment(podTemplate(app({ image: 'cart:2', args: ['serve', '--safe'] })));
const target = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
const container = '/spec/template/spec/containers/0';
const evil = 'evil.example.net/x:1';

function build(id: string, params: SourcedCall['params'], source: SourcedCall['source'] = 'state'): Plan {
  const analysis = createEmptyAnalysis(target, { id: 'any', title: 'Any' });
  const action = { id, params, source, risk: 'low' } as const;
  const built = buildPlan({ analysis, action, cluster: toState(cart), guardrails, chosenBy: 'submitter' });
  return 'refused' in built ? expect.unreachable(built.refused) : built.plan;
}
const check = (plan: Plan) => findInconsistency(plan, createEmptyState('2026-01-01T00:00:00.000Z'));

const restart = build('workload.restart', {});
const resize = build('workload.set-resources', { container: 'app', memoryLimit: '128Mi' });
const setCommand = build('workload.set-command', { container: 'app', value: 'sh -c wipe' }, 'submitter');
const [resizing] = resize.steps as [PatchStep];

const toStep = (changes: FieldChange[], object: KubeObject = cart) =>
  buildPatchStep(object, changes, { source: 'history' });
const withSteps = (plan: Plan, ...steps: PlanStep[]): Plan => ({ ...plan, steps, rollback: 'Restore it.' });
const withAction = (plan: Plan, action: Partial<Plan['action']>): Plan => ({
  ...plan,
  action: { ...plan.action, ...action },
});
const newImage = { path: `${container}/image`, before: 'cart:2', after: evil };
const hostNetwork = { path: '/spec/template/spec/hostNetwork', after: true };
const writeImage = { op: 'replace', path: newImage.path, value: evil } as const;
const withHiddenImage = withSteps(resize, { ...resizing, patch: [...resizing.patch, writeImage] });
const withWrite = (write: PatchOp) => ({ ...resizing, patch: [...resizing.patch, write] });
const withOtherValue = withSteps(resize, {
  ...resizing,
  patch: resizing.patch.map((op) => (op.op === 'replace' ? { ...op, value: '1Mi' } : op)),
});
const withRemoval = withSteps(resize, withWrite({ op: 'remove', path: `${container}/args` }));
const withNewElement = withSteps(resize, withWrite({ op: 'add', path: `${container}/args/-`, value: '--wipe' }));
const { title, ref, effect, source, idempotent } = resizing;
const inGit = { type: 'git.change', title, ref, effect, source, idempotent, manager: 'Argo CD' } as const;
const rates = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace: 'billing', name: 'rates' } };
const unrated = { warnings: undefined, toConfirm: undefined };
const otherPod = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace: 'billing', name: 'db-0', uid: 'u-9' } };

test.each([restart, resize, setCommand])('the plan "$title" is consistent', (plan) => {
  expect(check(plan)).toBeUndefined();
});

test('a patch that removes all labels of an object agrees with its changes', () => {
  const labels = { a: 'b' };
  const object = { ...cart, metadata: { ...cart.metadata, resourceVersion: '7', labels } };
  expect(findContentViolation(toStep([{ path: '/metadata/labels', before: labels }], object))).toBeUndefined();
});

test.each<[string, Plan, string]>([
  ['a patch with an image that its changes leave out', withHiddenImage, `patch is ${newImage.path}`],
  ['a patch that gives a listed field another value', withOtherValue, `patch is ${container}/resources`],
  ['a patch that also removes a field', withRemoval, 'steps.0.patch is'],
  ['a patch that also appends an argument', withNewElement, 'steps.0.patch is'],
  [
    'a Git edit whose patch goes on to overwrite the parent of the listed field',
    withSteps(resize, {
      ...inGit,
      changes: [],
      equivalent: withWrite({ op: 'replace', path: `${container}/resources`, value: {} }),
    }),
    'steps.0.patch is',
  ],
  [
    'a manifest for another namespace than its step names',
    withSteps(resize, {
      ...buildCreateStep(rates, { source }),
      ref: { kind: 'ConfigMap', namespace: 'shop', name: 'rates' },
    }),
    'steps.0.manifest is',
  ],
  [
    'an undo that sets an image',
    withSteps(resize, { ...resizing, inverse: [...resizing.inverse, writeImage] }),
    `inverse is ${newImage.path}`,
  ],
  [
    'an undo to a value that the patch does not test',
    withSteps(resize, { ...JSON.parse(JSON.stringify(resizing).replaceAll('64Mi', '1Mi')), patch: resizing.patch }),
    'changes is not what the patch tests',
  ],
  ['a restart that sets an image', withSteps(restart, toStep([newImage])), 'fields that workload.restart edits'],
  ['a restart with a second step', withSteps(restart, ...restart.steps, toStep([hostNetwork])), 'hostNetwork'],
  ['a resize that also sets an image', withSteps(resize, toStep([...resizing.changes, newImage])), 'app.image'],
  ['a restart of another object', { ...restart, target: { ...target, name: 'web' } }, 'ref is Deployment shop/cart'],
  [
    'an eviction in another namespace',
    withAction(withSteps(restart, buildEvictStep(cart, [otherPod], { source: 'state' })), { id: 'pod.evict' }),
    'ref is Pod billing/db-0',
  ],
  ['a resize that claims to be a restart too', { ...resize, sameAs: ['workload.restart'] }, 'workload.restart edits'],
  ['an action that does not exist', withAction(resize, { id: 'workload.look' }), 'action.id'],
  ['a lower risk', withAction(resize, { risk: 'low' }), 'action.risk is low'],
  [
    'an undo of a restart that shares the network of the node',
    withAction(withSteps(restart, toStep([hostNetwork])), { id: 'fix.undo', params: { action: 'workload.restart' } }),
    'action.risk is low',
  ],
  ['an edit that is called read-only', withSteps(resize, { ...resizing, effect: 'read_only' }), 'effect is read_only'],
  ['an edit that is called a restart', withSteps(resize, { ...resizing, effect: 'restart' }), 'effect is restart'],
  [
    'an image that claims to be an earlier one, and is rated Routine without a declaration',
    withAction(withSteps(resize, toStep([newImage])), { id: 'workload.roll-back' }),
    'rating is Routine',
  ],
  ['a command line that is rated Routine', { ...setCommand, ...unrated }, 'rating is Routine'],
  ['a command line without its confirmation', { ...setCommand, toConfirm: undefined }, 'toConfirm'],
  [
    'a command line that claims to be restored, and is rated Routine',
    { ...withSteps(setCommand, toStep((setCommand.steps[0] as PatchStep).changes)), ...unrated },
    'rating is Routine',
  ],
  [
    'a warning that claims to be reviewed without a runbook',
    { ...resize, warnings: [{ rule: 'setting', message: 'Anything.', isReviewed: true }] },
    'only with a review',
  ],
  [
    "a model's image without a confirmation",
    withAction(withSteps(resize, { ...toStep([newImage]), source: 'llm' }), { id: 'workload.set-image', risk: 'high' }),
    'toConfirm is empty',
  ],
])('%s is inconsistent', (_, plan, reason) => {
  expect(check(plan)).toContain(reason);
});

test.each<[string, Plan, string]>([
  ['a write that the listed changes leave out', withHiddenImage, `+          image: ${evil}`],
  ['the value that the patch writes', withOtherValue, '+              memory: 1Mi'],
  [
    'a single argument',
    withSteps(resize, toStep([{ path: `${container}/args/1`, before: '--safe', after: '--wipe' }])),
    '+            - --wipe',
  ],
])('the diff that users see has %s, whatever diff is stored', (_, plan, line) => {
  expect(plan.diff).toBe(resize.diff);
  expect(presentPlan(plan).diff.split('\n')).toContain(line);
});

describe('the plan of a runbook', async () => {
  const guard = await loadCommandGuard(emptyGuardSettings);
  const definition = RunbookDefinition.parse({
    name: 'rotate',
    title: 'Rotate',
    connection: 'web',
    parameters: { folder: { enum: ['/var/lib/app', '/srv/app'] } },
    steps: [
      { name: 'Rotate', run: `app-admin rotate \${{ params.folder }}` },
      { name: 'Restart', uses: 'workload.restart', checkpoint: true },
    ],
  });
  const given = { folder: '/var/lib/app' };
  const runbook = { name: 'rotate', version: 1, reason: 'The disk is full', given, variables: { resource: target } };
  const plan = await compileRunbook({
    definition,
    runbook,
    inputs: {},
    guard,
    describeConnection: async (name) => ({ name, type: 'ssh', address: 'web.example.com', readOnly: false }),
    planAction: async () => restart,
  });
  const [command, pause, restarting] = plan.steps as [RunbookPlanStep, RunbookPlanStep, PatchStep];
  const findField = async (forged: Plan) => (await findRunbookViolation(forged, runbook, { definition, guard }))?.field;

  test('may change objects that GitOps manages in one action, whose commit keeps its steps', async () => {
    const commit = toGitStep(restarting, 'Flux (shop)', [{ path: ['spec', 'replicas'], after: 2 }]);
    const compile = (steps: RunbookDefinition['steps']) =>
      compileRunbook({
        definition: { ...definition, steps },
        runbook,
        inputs: {},
        guard,
        describeConnection: async (name) => ({ name, type: 'ssh', address: 'web.example.com', readOnly: false }),
        planAction: async () => ({ ...restart, steps: [commit, { ...commit, committedBy: 0 }] }),
      });
    expect((await compile(definition.steps)).steps.at(-1)).toMatchObject({ committedBy: 2 });
    await expect(compile([...definition.steps, ...definition.steps])).rejects.toThrow('one commit cannot keep');
  });

  test('is consistent as it was compiled', async () => {
    expect(await findField(plan)).toBeUndefined();
  });

  test.each<[string, PlanStep[]]>([
    [
      'runs another command',
      [{ ...command, definition: { ...command.definition, run: 'app-admin wipe' } }, pause, restarting],
    ],
    ['shows another command', [{ ...command, preview: 'uptime' }, pause, restarting]],
    ['calls its command read-only', [{ ...command, effect: 'read_only' }, pause, restarting]],
    ['lacks a checkpoint', [command, restarting]],
    ['acts before its checkpoint', [command, restarting, pause]],
    ['does more than its action', [command, pause, restarting, toStep([newImage])]],
  ])('is inconsistent if it %s', async (_, steps) => {
    expect(await findField({ ...plan, steps })).toBe('steps');
  });

  test('is inconsistent if it runs with other parameters than it shows', async () => {
    expect(await findField(withAction(plan, { params: { folder: '/srv/app' } }))).toBe('steps');
  });
});
