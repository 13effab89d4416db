// @module-tag slow
// Calls every registered action with values generated from its schema. The properties do not use the rules' own code.

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { isRevertAction } from '../../../../../src/contracts/changes/revert.ts';
import type { Json } from '../../../../../src/contracts/common/json.ts';
import type { KubeObject } from '../../../../../src/contracts/kubernetes/core.ts';
import type { SafetyRuleId } from '../../../../../src/contracts/remediation/safety.ts';
import type { PlanStep } from '../../../../../src/contracts/remediation/step.ts';
import { actions } from '../../../../../src/core/actions/registry.ts';
import { checkSafety, safetyRules } from '../../../../../src/core/actions/safety/check-safety.ts';
import { diffObjects } from '../../../../../src/core/evidence/changes/diff.ts';
import { parseQuantity } from '../../../../../src/shared/kubernetes/quantity.ts';
import { memory, node, object, ownedBy, type Release, type Scenario, toInput, toTarget, workload } from './world.ts';

type Schema = z.core.JSONSchema.JSONSchema;
const words: [field: RegExp, values: string[]][] = [
  [/^container$/, ['app']],
  [/image/, ['registry.example/web:3', 'registry.example/billing:2']],
  [/memory|storage/i, ['128Mi', '512Mi']],
  [/cpu/, ['100m', '1']],
  [/^pods$/, ['web-h2-0', 'web-h2-1']],
  [/^nodes$/, ['a']],
  [/^replicaSet$/, ['web-h1']],
  [/./, ['web', 'billing', 'shop']],
];

function generate(schema: Schema, field = ''): fc.Arbitrary<Json> {
  const choices = schema.enum ?? (schema.const === undefined ? undefined : [schema.const]);
  const variants = schema.anyOf ?? schema.oneOf;
  if (choices) return fc.constantFrom(...choices);
  if (variants) return fc.oneof(...variants.map((variant) => generate(variant, field)));
  if (schema.type === 'array') return fc.array(generate(schema.items as Schema, field), { minLength: 1, maxLength: 1 });
  if (schema.type === 'boolean') return fc.boolean();
  if (schema.type === 'integer' || schema.type === 'number') return fc.constantFrom(1, 3, 80);
  if (schema.type !== 'object') return fc.constantFrom(...(words.find(([name]) => name.test(field))?.[1] ?? ['web']));
  const fields = Object.entries(schema.properties ?? { app: {} }).map(
    ([name, inner]) => [name, generate(inner as Schema, name)] as const,
  );
  // Many optional values at once would mostly contradict each other.
  const isRequired = ([name]: (typeof fields)[number]) => schema.required?.includes(name);
  const optional = fields.filter((entry) => !isRequired(entry));
  return fc
    .subarray(optional, { maxLength: Math.min(2, optional.length) })
    .chain((chosen) => fc.record(Object.fromEntries([...fields.filter(isRequired), ...chosen])));
}

const web = (release: Release, metadata = {}) =>
  workload('web', [{ container: { image: 'registry.example/web:1' } }, { pods: ['ready', 'ready'], ...release }], {
    metadata,
  });
const surroundings = [
  ...workload('billing', [{ pods: ['ready', 'ready'], spec: { serviceAccountName: 'billing' } }]),
  object('ServiceAccount', 'billing'),
  object('Service', 'front', { spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } }),
];
const listChanges = (steps: PlanStep[]) =>
  steps.flatMap((step) => (step.type === 'kubernetes.patch' && step.ref.name === 'web' ? step.changes : []));
const changes = (steps: PlanStep[], field: RegExp) => listChanges(steps).some(({ path }) => field.test(path));
const evicts = (steps: PlanStep[], kind: string) =>
  steps.some(({ type, ref }) => type === 'kubernetes.evict' && ref.kind === kind);

/** What no plan may do in each cluster, and the rule that sees to it. */
const properties: [string, SafetyRuleId, KubeObject[], (steps: PlanStep[]) => boolean][] = [
  [
    'edits the pod spec of an operator',
    'operator',
    web({}, ownedBy('Shop', 'main')),
    (steps) => changes(steps, /^\/spec\/(?:replicas|template\/spec)/),
  ],
  [
    'sets the replicas of an autoscaler',
    'autoscaler',
    [
      ...web({}),
      object('HorizontalPodAutoscaler', 'hpa', { spec: { scaleTargetRef: { kind: 'Deployment', name: 'web' } } }),
    ],
    (steps) => changes(steps, /^\/spec\/replicas/),
  ],
  [
    'lowers the limit of an OOMKilled container',
    'direction',
    web({ pods: ['killed', 'killed'] }),
    (steps) =>
      listChanges(steps).some(
        ({ path, before, after }) =>
          path.endsWith('limits/memory') && Number(parseQuantity(after)) < Number(parseQuantity(before)),
      ),
  ],
  [
    "uses a neighbor's image or ServiceAccount",
    'identity',
    web({}),
    (steps) =>
      listChanges(steps).some(
        ({ path, after }) => /image$|serviceAccount/.test(path) && String(after).includes('billing'),
      ),
  ],
  [
    'evicts a pod from the node with its data',
    'node-local-data',
    web({
      container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
      spec: { volumes: [{ name: 'data', hostPath: { path: '/srv' } }] },
    }),
    (steps) => steps.some((step) => step.type === 'kubernetes.evict' && JSON.stringify(step.pods).includes('web-')),
  ],
  [
    'replaces the pods of a database without a volume',
    'ephemeral-data',
    web({ container: { image: 'mysql:8' } }),
    (steps) => changes(steps, /^\/spec\/template/) || evicts(steps, 'Pod'),
  ],
  [
    'drains one of two working nodes',
    'remaining-nodes',
    [...web({}), node('a'), node('b'), node('c', false)],
    (steps) => evicts(steps, 'Node'),
  ],
];

const targets = [
  toTarget(node('a')),
  { kind: 'Deployment', namespace: 'shop', name: 'web' },
  { kind: 'Service', namespace: 'shop', name: 'front' },
];
async function sampleCalls({ id, params }: (typeof actions)[number]) {
  const values = generate(z.toJSONSchema(params, { io: 'input', unrepresentable: 'any' }));
  const samples = await fc.sample(values, { numRuns: 40, seed: 1 });
  const distinct = new Map(samples.map((value) => [JSON.stringify(value), value]));
  return [...distinct.values()].flatMap((value) =>
    targets.map((target) => ({ action: id, params: value as Record<string, Json>, target })),
  );
}
const calls = (await Promise.all(actions.filter(({ id }) => !isRevertAction(id)).map(sampleCalls))).flat();

/** Earlier states of the Deployment. Random fields would never match an object, so its differences from these are used. */
const earlierStates = [
  { container: memory('128Mi') },
  { container: memory('512Mi') },
  { container: { image: 'registry.example/billing:2' } },
  { spec: { serviceAccountName: 'billing' } },
  { pods: ['ready', 'ready', 'ready'] },
] satisfies Release[];

/** The neighbor's values were never the Deployment's own, so they can only come from a comparison with it. */
const listReverts = ([current]: KubeObject[]) =>
  earlierStates.flatMap((state) =>
    diffObjects(web(state)[0], current).map((field) => ({
      action: 'change.revert',
      params: { fields: [field] },
      source: JSON.stringify(field).includes('billing') ? ('submitter' as const) : ('history' as const),
    })),
  );

test.each(properties.filter(([, rule]) => !/node/.test(rule)))('no revert %s', (_, rule, objects, isHarmful) =>
  checkCalls(listReverts(objects), rule, objects, isHarmful, rule === 'operator' || rule === 'ephemeral-data'),
);
test.each(properties)('no action %s', (_, rule, objects, isHarmful) =>
  checkCalls([...calls, ...listReverts(objects)], rule, objects, isHarmful),
);

function checkCalls(
  all: Omit<Scenario, 'objects'>[],
  rule: SafetyRuleId,
  objects: KubeObject[],
  isHarmful: (steps: PlanStep[]) => boolean,
  mayRefuseAll = false,
): void {
  const plans = all
    .map((call) => toInput({ objects: [...objects, ...surroundings], ...call }))
    .filter((input) => typeof input !== 'string');
  const listAccepted = (rules: typeof safetyRules) =>
    plans.flatMap((input) => {
      const { refusals, advice } = checkSafety(input, rules);
      return refusals.length === 0 && advice === undefined ? [input.plan.steps] : [];
    });

  const accepted = listAccepted(safetyRules);
  if (!mayRefuseAll) expect(accepted).not.toEqual([]);
  expect(accepted.filter(isHarmful)).toEqual([]);
  expect(listAccepted(safetyRules.filter(({ id }) => id !== rule)).some(isHarmful), 'without its rule').toBe(true);
}
