import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Diagnosis } from '../../../../../../src/contracts/diagnosis/diagnosis.ts';
import type { KubeObject } from '../../../../../../src/contracts/kubernetes/core.ts';
import { planFollowUpQueries } from '../../../../../../src/core/diagnosis/collect/follow-up-queries.ts';
import { diagnose } from '../../../../../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../../../../../src/core/diagnosis/result.ts';
import { revalidatePrecondition } from '../../../../../../src/core/diagnosis/revalidate.ts';
import { createClusterState } from '../../../../../../src/core/evidence/state/cluster-state.ts';
import { app, appLog, cluster, configMap, object } from '../../../../../support/builders/network.ts';
import { service } from '../../../../../support/builders/objects.ts';

const kinds = [
  'Service',
  'Ingress',
  'HTTPRoute',
  'Gateway',
  'NetworkPolicy',
  'ConfigMap',
  'IngressClass',
  'Namespace',
] as const;
const arbitraryJson = fc.jsonValue({ maxDepth: 4 });
const validObjects: KubeObject[] = [
  ...app('cart'),
  ...app('web', {
    env: { CART_URL: 'http://catr:81', DB: 'db-0.db:5432' },
    container: { envFrom: [{ configMapRef: { name: 'm' } }] },
  }),
  service('cart', 'cart', { ports: [{ port: 80, targetPort: 9999 }] }),
  service('catr2', 'crat'),
  configMap('m', { A_HOST: 'cart', A_PORT: '82', 'x.conf': 'server gone:80;\n' }),
  object('Ingress', 'i', {
    spec: { tls: [{ hosts: ['x'] }], rules: [{ http: { paths: [{ backend: { service: { name: 'no' } } }] } }] },
  }),
  object('HTTPRoute', 'r', {
    spec: { rules: [{ backendRefs: [{ name: 'no', port: 1 }] }] },
    status: { parents: [{ conditions: [] }] },
  }),
  object('NetworkPolicy', 'p', {
    spec: { podSelector: {}, ingress: [{ from: [{ ipBlock: { cidr: '10.0.0.0/8' } }] }] },
  }),
];

/** A valid object with one field, at any depth, replaced by arbitrary JSON. */
const mutatedObject = fc
  .tuple(fc.nat(), fc.array(fc.nat({ max: 9 }), { minLength: 2, maxLength: 9 }), arbitraryJson)
  .map(([index, path, value]) => {
    const copy = structuredClone(validObjects[index % validObjects.length]) as KubeObject;
    let current: unknown = copy.spec === undefined ? copy : { spec: copy.spec, status: copy.status };
    for (const [depth, step] of path.entries()) {
      if (typeof current !== 'object' || current === null) break;
      const keys = Object.keys(current).filter(
        (key) => !['kind', 'apiVersion', 'metadata', 'spec'].includes(key) || (depth === 0 && key === 'spec'),
      );
      const key = keys[step % Math.max(1, keys.length)];
      if (key === undefined) break;
      const inner = (current as Record<string, unknown>)[key];
      if (depth > 0 && (depth === path.length - 1 || typeof inner !== 'object' || inner === null)) {
        (current as Record<string, unknown>)[key] = value;
        break;
      }
      current = inner;
    }
    return copy;
  });
const arbitraryObject = fc
  .tuple(
    fc.constantFrom(...kinds),
    fc.constantFrom('cart', 'web', 'm', 'kube-system'),
    arbitraryJson,
    arbitraryJson,
    arbitraryJson,
  )
  .map(([kind, name, spec, status, data]) => object(kind, name, { spec, status, data }));

test('malformed network objects produce a valid diagnosis whose findings revalidate', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(arbitraryObject, mutatedObject), { maxLength: 8 }),
      fc.string({ maxLength: 100 }),
      (objects, text) => {
        const record = cluster([...objects, ...validObjects], {
          reads: [appLog('web', `ERROR dial tcp: lookup catr: no such host ${text}`)],
        });
        const result = diagnose(record, {});
        expect(Diagnosis.safeParse(toDiagnosis(result)).success).toBe(true);
        planFollowUpQueries(createClusterState(record), {});
        for (const { analyzer, version, object: target, cause, facts } of result.findings.map(
          ({ analysis }) => analysis,
        ))
          expect(
            revalidatePrecondition(
              { analyzer, version, object: target, cause: cause.id, facts },
              createClusterState(record),
            ),
          ).toEqual({ is: 'valid' });
      },
    ),
    { numRuns: 60 },
  );
});
