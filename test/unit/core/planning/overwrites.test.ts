import { expect, test } from 'vitest';
import type { Json } from '../../../../src/contracts/common/json.ts';
import type { Plan } from '../../../../src/contracts/remediation/plan.ts';
import { diffFields } from '../../../../src/core/actions/edit.ts';
import { toSteps } from '../../../../src/core/planning/build-plan.ts';
import { addOverwrites } from '../../../../src/core/planning/deployers/overwrites.ts';
import { withField } from '../../../../src/core/planning/source-changes.ts';
import { describeLasting } from '../../../../src/views/decision/lasting.ts';
import { deployment, toState } from '../../../support/builders/actions.ts';

type Metadata = Record<string, Json>;

const helm = { annotations: { 'meta.helm.sh/release-name': 'shop' } };
const managedBy = (manager: string, operation = 'Update') => ({
  managedFields: [{ manager, operation, fieldsV1: {} }],
});
const lastApplied = (replicas: number) => ({
  annotations: { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ spec: { replicas } }) },
});
const restart = ['spec', 'template', 'metadata', 'annotations', 'kubectl.kubernetes.io/restartedAt'];

/** Returns what the approver is told about a change of the Deployment, by default from three replicas to five. */
function readNotices(metadata: Metadata, fields: Partial<Plan> = {}, path = ['spec', 'replicas']): string[] {
  const object = deployment(undefined, metadata);
  const changes = diffFields([], object, withField(object, path, 5));
  const steps = toSteps({ writes: [{ verb: 'patch', object, changes }] }, 'history');
  const plan = { action: { id: 'object.patch' }, steps, ...fields } as Plan;
  return describeLasting(addOverwrites(plan, toState(object))).flatMap(({ lines }) => lines);
}

test.for<[string, Metadata, string]>([
  ['a Helm release', helm, 'The next deployment of Helm release shop can undo it. To keep it, in its values or chart'],
  ['a client-side apply', lastApplied(3), 'The next kubectl apply can undo it. To keep it, in your manifests'],
  ["a pipeline's own field manager", managedBy('ci', 'Apply'), 'To keep it, in your manifests'],
  ["Terraform's provider", managedBy('HashiCorp'), 'To keep it, in your Terraform configuration'],
  [
    'a release whose name is an option',
    { annotations: { 'meta.helm.sh/release-name': '--debug' } },
    'of Helm can undo',
  ],
])('the approver learns what undoes a fix of %s', ([, metadata, text]) => {
  expect(readNotices(metadata)).toEqual([expect.stringContaining(text)]);
  expect(readNotices(metadata)[0]).toContain('change spec.replicas of Deployment cart.');
});

test.for<[string, Parameters<typeof readNotices>]>([
  ['an object that was created by hand', [managedBy('kubectl-create')]],
  ['a value that the manifest has', [lastApplied(5)]],
  ['the revert of an edit by hand', [helm, { reverses: { by: 'kubectl-edit' } }]],
  ['an undo', [helm, { action: { id: 'fix.undo', params: {}, risk: 'low' } }]],
  ['a restart', [helm, {}, restart]],
])('%s is not temporary', ([, args]) => {
  expect(readNotices(...args)).toEqual([]);
});
