import { describe, expect, test } from 'vitest';
import type { Json } from '../../../../src/contracts/common/json.ts';
import type { KubeObject } from '../../../../src/contracts/kubernetes/core.ts';
import { draftAction } from '../../../../src/core/actions/draft.ts';
import { findAction } from '../../../../src/core/actions/registry.ts';
import { guardrails } from '../../../support/builders/actions.ts';
import { object, toCluster, toTarget } from './safety/world.ts';

const term = { matchExpressions: [{ key: 'zone', operator: 'In', values: ['a'] }] };
const [required, preferred] = ['required', 'preferred'].map((name) => `${name}DuringSchedulingIgnoredDuringExecution`);
const spec = {
  containers: [{ name: 'app', image: 'web:1' }],
  affinity: { nodeAffinity: { [String(required)]: { nodeSelectorTerms: [term] } } },
  tolerations: [{ key: 'old', operator: 'Exists' }],
};
const web: KubeObject = object('Deployment', 'web', { spec: { replicas: 1, selector: {}, template: { spec } } });
const target = toTarget(web);
const context = { target, cluster: toCluster({ objects: [web] }), guardrails };

type Edit = { path: string; value?: unknown };
const removeRequired = { path: `affinity.nodeAffinity.${required}` };
const addPreferred = { path: `affinity.nodeAffinity.${preferred}`, value: [{ weight: 1, preference: term }] };
const addToleration = { path: 'tolerations[-]', value: { key: 'new', operator: 'Exists' } };

describe.for([
  { id: 'object.patch', toParams: (edits: Edit[]): object => ({ edits }) },
  {
    id: 'plan.sequence',
    toParams: (edits: Edit[]) => ({
      steps: edits.map((edit) => ({ id: 'object.patch', target, params: { edits: [edit] } })),
    }),
  },
])('$id', ({ id, toParams }) => {
  const draft = (edits: Edit[]) =>
    draftAction(findAction(id) ?? expect.unreachable(), { params: { ...toParams(edits) } }, context);

  test.for<[string, Edit[]]>([
    ['empties a map and fills it again', [removeRequired, addPreferred]],
    ['removes an element and adds another in its position', [{ path: 'tolerations[0]' }, addToleration]],
    ['moves an added element by removing an earlier one', [addToleration, { path: 'tolerations[0]' }]],
  ])('accepts edits of which one %s', ([_, edits]) => {
    expect(draft(edits)).toMatchObject({ writes: [{ verb: 'patch' }] });
  });

  test.for<[string, Edit[]]>([
    ['the parent of an added value', [addPreferred, { path: 'affinity' }]],
    ['an added element', [addToleration, { path: 'tolerations[1]' }]],
    ['an added key without a value', [{ path: 'nodeSelector[evil.example]', value: '' }, { path: 'nodeSelector' }]],
  ])('refuses to remove %s', ([_, edits]) => {
    expect(draft(edits)).toEqual({ refused: expect.stringMatching(/result of an earlier edit|changes a field again/) });
  });
});

describe('a custom resource', () => {
  const content = { routes: [{ host: 'a.example', weight: 1 }, { weight: 2 }], data: { pool: { size: 1 } } };
  const router = { ...object('Router.example.com', 'edge', content), apiVersion: 'example.com/v1' };
  const cluster = { ...context.cluster, get: () => ({ is: 'found', object: router }) as const };
  const draft = (edit: Edit) =>
    draftAction(
      findAction('object.patch') ?? expect.unreachable(),
      { params: { edits: [edit as Json] } },
      { target: toTarget(router), cluster, guardrails },
    );

  test.for<[string, unknown, string, unknown]>([
    ['routes[a.example].weight', 5, '/routes', [{ host: 'a.example', weight: 5 }, { weight: 2 }]],
    ['routes[1].weight', 5, '/routes', [{ host: 'a.example', weight: 1 }, { weight: 5 }]],
    ['data.pool.size', 2, '/data/pool/size', 2],
    ['options["a[0] \\"b\\"/c"]', true, '/options', { 'a[0] "b"/c': true }],
    ['startupProbe', { path: '/' }, '/startupProbe', { path: '/' }],
  ])('gets exactly the given value at %s', ([path, value, pointer, after]) => {
    expect(draft({ path, value })).toEqual(
      expect.objectContaining({
        writes: [expect.objectContaining({ changes: [expect.objectContaining({ path: pointer, after })] })],
      }),
    );
  });

  test.for(['status.phase', 'metadata["finalizers"]', 'kind', 'data["__proto__"].size'])('keeps %s', (path) => {
    expect(draft({ path, value: 'x' })).toHaveProperty('refused');
  });
});
