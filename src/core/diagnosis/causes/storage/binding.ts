import * as z from 'zod';
import type { PersistentVolumeClaim } from '../../../../contracts/kubernetes/storage.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import type { Cause } from '../cause.ts';
import { named } from '../wording.ts';
import { defineBindingCause } from './define.ts';

/** Detects PVCs whose PersistentVolume is missing, already bound or incompatible. */
export const volumeBindingCauses: readonly Cause[] = [
  defineBindingCause({
    id: 'pvc.volume-missing',
    title: 'PVC references a PersistentVolume that does not exist',
    summary: 'asks for a PersistentVolume that does not exist',
    describe: ({ volume }) => ({
      title: named`PersistentVolume ${volume} does not exist`,
      summary: named`asks for PersistentVolume ${volume}, which does not exist`,
    }),
    failure: 'volume-missing',
    confidence: 'confirmed',
    facts: { volume: z.string() },
    recommendations: ['pvc.recreate', 'escalate'],
    explain: ({ volume }) => ({
      message: `references volume ${volume}, which does not exist`,
      facts: { volume },
      recommendations: [
        { id: 'pvc.recreate', message: 'Recreate the PVC with the correct volumeName, or without one' },
        { id: 'escalate', message: `Create PersistentVolume ${volume}` },
      ],
    }),
  }),
  defineBindingCause({
    id: 'pvc.volume-already-bound',
    title: 'PersistentVolume is bound to another PVC',
    summary: 'asks for a PersistentVolume that is bound to another PVC',
    describe: ({ volume, claim }) => ({
      title: named`PersistentVolume ${volume} is bound to another PVC`,
      summary: named`asks for PersistentVolume ${volume}, which is bound to ${claim}`,
    }),
    failure: 'volume-already-bound',
    confidence: 'confirmed',
    facts: { volume: z.string(), claim: z.string() },
    recommendations: ['escalate', 'pvc.recreate'],
    explain({ volume }, { metadata }) {
      const { namespace = '', name = '' } = volume.spec.claimRef ?? {};
      const owner = `${namespace}/${name}`;
      // A recreated PVC has a new UID, so the retained volume still references the old PVC.
      const wasRecreated = name === metadata.name && namespace === metadata.namespace;
      return {
        message: `references volume ${volume.metadata.name}, which is bound to another PVC`,
        facts: { volume: volume.metadata.name, claim: owner },
        lines: [
          {
            from: citeObject(volume),
            message: wasRecreated ? `is still bound to an earlier PVC named ${owner}` : `is bound to PVC ${owner}`,
          },
        ],
        recommendations: [
          {
            id: 'escalate',
            message: wasRecreated
              ? `If the data is still needed, update spec.claimRef of ${volume.metadata.name} to reference the new PVC`
              : `If PVC ${owner} was deleted and its data may be reused, clear spec.claimRef on the volume`,
          },
          { id: 'pvc.recreate', message: 'Recreate the PVC for a different volume' },
        ],
      };
    },
  }),
  defineBindingCause({
    id: 'pvc.no-matching-volume',
    title: 'FailedBinding: no PersistentVolume matches the PVC',
    summary: 'is not bound because no PersistentVolume matches it',
    failure: 'no-matching-volume',
    confidence: 'confirmed',
    facts: {
      mismatches: z.array(
        z.enum(['labels', 'size', 'class', 'claimRef', 'access mode', 'volume mode', 'not available']),
      ),
    },
    recommendations: ['pvc.recreate', 'escalate'],
    explain({ volume, mismatches }, pvc) {
      const name = volume?.metadata.name;
      return {
        message: `requests ${formatRequest(pvc)}, and its StorageClass has no dynamic provisioning`,
        facts: { mismatches: [...mismatches].sort() },
        lines:
          volume === undefined
            ? []
            : [
                {
                  from: citeObject(volume),
                  message: `is the closest match; mismatches: ${mismatches.join(', ')}`,
                },
              ],
        recommendations: [
          {
            id: 'pvc.recreate',
            message:
              name === undefined
                ? 'Recreate the PVC with a StorageClass that supports dynamic provisioning'
                : `Recreate the PVC to match volume ${name}`,
          },
          { id: 'escalate', message: `Create a matching PersistentVolume: ${formatRequest(pvc)}` },
        ],
      };
    },
  }),
  defineBindingCause({
    id: 'pvc.lost',
    title: 'ClaimLost: the bound PersistentVolume no longer exists',
    summary: 'has lost its PersistentVolume',
    failure: 'lost',
    confidence: 'confirmed',
    facts: { volume: z.string() },
    recommendations: ['escalate'],
    explain: ({ volume = '' }) => ({
      message: `was bound to volume ${volume}, which no longer exists`,
      facts: { volume },
      recommendations: [
        {
          id: 'escalate',
          message: 'Check whether the storage backend still has the data before you recreate anything',
        },
      ],
    }),
  }),
];

function formatRequest({ spec }: PersistentVolumeClaim): string {
  const parts = [
    spec.resources?.requests?.storage,
    ...(spec.accessModes ?? []),
    spec.volumeMode === 'Block' && 'Block',
  ];
  return parts.filter(Boolean).join(' ');
}
