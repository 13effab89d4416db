import * as z from 'zod';
import { unitQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listMissingObjects, type QuotaCountedKind } from '../../../evidence/cluster/admission/missing-objects.ts';
import { listQuotaUsage, type QuotaUsage } from '../../../evidence/cluster/admission/quotas.ts';
import { createFinding, toTarget } from '../../../evidence/finding.ts';
import { type Cause, defineCause, type WithWording } from '../cause.ts';
import { named } from '../wording.ts';

const facts = { resource: z.string(), missing: z.array(z.string()) };

/** The quota resources that prevent the creation of a kind. Storage can also be limited per StorageClass. */
const limitedKinds: readonly [RegExp, QuotaCountedKind][] = [
  [/^(?:count\/)?services$/, 'Service'],
  [/^(?:count\/)?configmaps$/, 'ConfigMap'],
  [/^(?:count\/)?secrets$/, 'Secret'],
  [/(?:^|\/)(?:persistentvolumeclaims|requests\.storage)$/, 'PersistentVolumeClaim'],
];
const gibibyte = 2n ** 30n * unitQuantity;

/** Detects a required object that is missing while the count quota for its kind is exhausted. */
export const quotaObjectCount = defineRuleCause(
  {
    id: 'quota.object-count-exhausted',
    title: 'Object count quota blocks a required object',
    summary: 'is used up, so a required object cannot be created',
    describe: ({ resource, missing }) => ({
      title: named`The quota for ${resource} is used up`,
      summary: named`allows no more ${resource}, so ${missing} cannot be created`,
    }),
  },
  ({ resource, remaining }) => !resource.endsWith('.storage') && remaining <= 0n,
);

/** Detects a missing PVC while less than 5% or 1Gi of a storage quota is left. The size of the PVC is unknown. */
export const storageQuotaExhausted = defineRuleCause(
  {
    id: 'quota.storage-exhausted',
    title: 'Storage quota prevents a required PVC from being created',
    summary: 'has too little storage left for a required PVC',
  },
  ({ resource, remaining, hard }) => resource.endsWith('.storage') && (remaining * 20n < hard || remaining < gibibyte),
);

/** The cause is inferred, because the API server returns the rejection only to the client and records no event. */
function defineRuleCause(
  names: Pick<Cause, 'id'> & WithWording<typeof facts>,
  isExhausted: (usage: QuotaUsage) => boolean,
): Cause {
  return defineCause({
    ...names,
    kinds: ['ResourceQuota'],
    requiredKinds: ['Pod', 'Service'],
    facts,
    recommendations: ['quota.set-limits', 'reference.create'],
    explains: ['service.missing', 'address.service-not-found', 'pod.reference-missing', 'pod.pvc-missing'],
    detect(cluster, candidate) {
      const { namespace = '' } = candidate.metadata;
      for (const { resource, hard, evidence } of listQuotaUsage(candidate).filter(isExhausted)) {
        const kind = limitedKinds.find(([pattern]) => pattern.test(resource))?.[1];
        // A limit of zero is the usual way to forbid one StorageClass.
        if (kind === undefined || (hard === 0n && resource.includes('.storageclass.'))) continue;
        const missing = listMissingObjects(cluster, kind, namespace);
        if (missing.length === 0) continue;
        const names = [...new Set(missing.map(({ name }) => name))].sort();
        return createFinding({
          view: candidate,
          confidence: 'confirmed',
          evidence: [
            evidence,
            ...missing.slice(0, 3).map(({ name, requiredBy }) => ({
              from: citeObject(requiredBy),
              message: `needs ${kind} ${name}, which does not exist`,
            })),
          ],
          facts: { resource, missing: names },
          affects: missing.flatMap(({ name, requiredBy }) => [toTarget(requiredBy), { kind, namespace, name }]),
          recommendations: [
            { id: 'quota.set-limits', message: `Raise ${resource}, or delete unused objects`, params: { resource } },
            { id: 'reference.create', message: `Then apply ${kind} ${names.join(', ')} again` },
          ],
        });
      }
      return { is: 'healthy' };
    },
  });
}
