import * as z from 'zod';
import { shortenAround } from '../../../../text/excerpt.ts';
import { listKnown } from '../../../actions/edit.ts';
import { provisionsVolumes } from '../../../actions/objects/storage.ts';
import { correctTypo, isEvidentTypo } from '../../../evidence/cluster/configuration/typos.ts';
import { getStorageClassName, readPvcs } from '../../../evidence/cluster/storage/volumes.ts';
import { toEventEvidence } from '../../../evidence/state/events.ts';
import type { ClusterState } from '../../../evidence/types.ts';
import type { Cause } from '../cause.ts';
import { askText, type FixValues, pickOnly } from '../fix.ts';
import { named } from '../wording.ts';
import { findProvisionerWorkloads } from './backends.ts';
import { defineBindingCause } from './define.ts';

/** Detects PVCs for which dynamic provisioning fails or never starts. */
export const provisioningCauses: readonly Cause[] = [
  defineBindingCause({
    id: 'pvc.class-missing',
    title: 'ProvisioningFailed: StorageClass does not exist',
    summary: 'gets no volume because its StorageClass does not exist',
    describe: ({ className }) => ({
      title: named`StorageClass ${className} does not exist`,
      summary: named`gets no volume without StorageClass ${className}`,
    }),
    failure: 'class-missing',
    appliesToTemplate: true,
    confidence: 'confirmed',
    facts: { className: z.string() },
    recommendations: ['pvc.recreate', 'reference.create'],
    explain({ className, classes }) {
      const suggestion = correctTypo(className, classes) ?? (classes.length === 1 ? classes[0] : undefined);
      const available = classes.length === 0 ? '' : `; available: ${classes.slice(0, 8).join(', ')}`;
      return {
        message: `StorageClass ${className} does not exist${available}`,
        facts: { className },
        recommendations: [
          {
            id: 'pvc.recreate',
            message: `Recreate the PVC with ${suggestion === undefined ? 'a class that exists' : `class ${suggestion}`}: storageClassName is immutable`,
            ...(suggestion === undefined ? {} : { params: { className: suggestion } }),
          },
          { id: 'reference.create', message: `Create StorageClass ${className}` },
        ],
      };
    },
    fixes: [
      {
        action: 'storage-class.create',
        derive: ({ analysis, facts, cluster }) => {
          const name = facts.className;
          const pvcs = readPvcs(listKnown(cluster, 'PersistentVolumeClaim', analysis.object.namespace)).valid.filter(
            (pvc) => getStorageClassName(pvc) === name,
          );
          // Nothing shows that another class can provision a shared volume.
          if (pvcs.some(({ spec }) => spec.accessModes?.some((mode) => mode.endsWith('Many')))) return undefined;
          const fix = chooseClass(cluster, 'copyOf', name);
          return fix && { ...fix, target: { kind: 'StorageClass', name } };
        },
      },
    ],
  }),
  defineBindingCause({
    id: 'pvc.no-default-class',
    title: 'PVC has no StorageClass and the cluster has no default',
    summary: 'gets no volume because it names no StorageClass and the cluster has no default',
    failure: 'no-default-class',
    appliesToTemplate: true,
    confidence: 'confirmed',
    facts: {},
    recommendations: ['pvc.recreate', 'escalate'],
    explain: ({ classes }) => ({
      message: `specifies no StorageClass, and none is the default (${classes.slice(0, 8).join(', ') || 'there are none'})`,
      facts: {},
      recommendations: [
        { id: 'escalate', message: 'Mark a StorageClass as the default. The PVC will use it automatically' },
        { id: 'pvc.recreate', message: 'Recreate the PVC with an explicit storageClassName' },
      ],
    }),
    fixes: [
      // A StatefulSet would create its next PVC without a class again.
      {
        action: 'pvc.set-class',
        derive: ({ analysis, cluster }) =>
          analysis.object.kind === 'PersistentVolumeClaim' ? chooseClass(cluster, 'className') : undefined,
      },
    ],
  }),
  defineBindingCause({
    id: 'pvc.provisioning-failed',
    title: 'ProvisioningFailed: provisioner cannot create the volume',
    summary: 'gets no volume because the provisioner fails to create one',
    describe: ({ className }) => ({
      summary: named`gets no volume because the provisioner of StorageClass ${className} fails to create one`,
    }),
    failure: 'provisioning-failed',
    confidence: 'confirmed',
    facts: { className: z.string() },
    recommendations: ['escalate', 'pvc.recreate'],
    explain: ({ event }, pvc) => ({
      message: 'is not bound',
      facts: { className: getStorageClassName(pvc) ?? '' },
      lines: [toEventEvidence(event)],
      recommendations: [
        {
          id: 'escalate',
          message: 'Contact the storage administrator with the provisioner error shown in the evidence',
        },
        { id: 'pvc.recreate', message: 'Recreate the PVC with settings that the provisioner supports' },
      ],
    }),
  }),
  defineBindingCause({
    id: 'pvc.provisioner-unresponsive',
    title: 'ExternalProvisioning: provisioner is not responding',
    summary: 'gets no volume because the provisioner does not respond',
    describe: ({ provisioner }) => ({
      title: named`Provisioner ${provisioner} does not respond`,
      summary: named`gets no volume because it waits for ${provisioner}`,
    }),
    failure: 'provisioner-unresponsive',
    confidence: 'likely',
    facts: { provisioner: z.string() },
    recommendations: ['escalate'],
    explain: ({ provisioner, event }, _, cluster) => ({
      causedBy: findProvisionerWorkloads(cluster, provisioner),
      groupKey: provisioner,
      message: `is waiting for provisioner ${provisioner}, which has not responded`,
      facts: { provisioner },
      lines: event === undefined ? [] : [{ from: event.from, message: shortenAround(event.message, 300) }],
      recommendations: [{ id: 'escalate', message: `Check that provisioner ${provisioner} is installed and running` }],
    }),
  }),
];

/** Chooses the one plausible StorageClass as the parameter `param`, or asks for it. */
function chooseClass(cluster: ClusterState, param: string, requested = ''): FixValues | undefined {
  const names = listKnown(cluster, 'StorageClass', undefined)
    .filter(provisionsVolumes)
    .map(({ metadata }) => metadata.name);
  if (names.length === 0) return undefined;
  const name = correctTypo(requested, names) ?? pickOnly(names);
  if (name === undefined)
    return {
      params: {},
      inputs: [askText(param, `One of the classes ${names.slice(0, 10).join(', ')}`)],
      reason: 'Several classes can provision the volume.',
    };
  return {
    params: { [param]: name },
    source: isEvidentTypo(requested, name) ? 'typo' : 'default',
    reason: `${name} is the only class that provisions volumes, or the only one with a nearly identical name.`,
  };
}
