import { toEventEvidence } from '../../model/cluster-state/events.ts';
import { findSimilarName } from '../../model/configuration/nearest-name.ts';
import { findProvisionerWorkloads } from '../../model/storage/backends.ts';
import { getStorageClassName } from '../../model/storage/volumes.ts';
import type { Analyzer } from '../../model/types.ts';
import { createBindingAnalyzer } from './create-analyzer.ts';

/** Detects PVCs for which dynamic provisioning fails or never starts. */
export const provisioningAnalyzers: readonly Analyzer[] = [
  createBindingAnalyzer({
    id: 'pvc.class-missing',
    title: 'ProvisioningFailed: StorageClass does not exist',
    modes: [54, 70],
    failure: 'class-missing',
    appliesToTemplate: true,
    confidence: 0.95,
    recommendations: ['pvc.recreate', 'reference.create'],
    explain({ className, classes }) {
      const suggestion = findSimilarName(className, classes) ?? (classes.length === 1 ? classes[0] : undefined);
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
          { id: 'reference.create', message: `Or create StorageClass ${className}` },
        ],
      };
    },
  }),
  createBindingAnalyzer({
    id: 'pvc.no-default-class',
    title: 'PVC has no StorageClass and the cluster has no default',
    modes: [70],
    failure: 'no-default-class',
    appliesToTemplate: true,
    confidence: 0.93,
    recommendations: ['pvc.recreate', 'escalate'],
    explain: ({ classes }) => ({
      message: `specifies no StorageClass, and none is the default (${classes.slice(0, 8).join(', ') || 'there are none'})`,
      facts: {},
      recommendations: [
        { id: 'escalate', message: 'Mark a StorageClass as the default. The PVC will use it automatically' },
        { id: 'pvc.recreate', message: 'Or recreate the PVC with an explicit storageClassName' },
      ],
    }),
  }),
  createBindingAnalyzer({
    id: 'pvc.provisioning-failed',
    title: 'ProvisioningFailed: provisioner cannot create the volume',
    modes: [70],
    failure: 'provisioning-failed',
    confidence: 0.88,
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
        { id: 'pvc.recreate', message: 'Or recreate the PVC with settings that the provisioner supports' },
      ],
    }),
  }),
  createBindingAnalyzer({
    id: 'pvc.provisioner-unresponsive',
    title: 'ExternalProvisioning: provisioner is not responding',
    modes: [70],
    failure: 'provisioner-unresponsive',
    confidence: 0.82,
    recommendations: ['escalate'],
    explain: ({ provisioner, event }, _, cluster) => ({
      causedBy: findProvisionerWorkloads(cluster, provisioner),
      groupKey: provisioner,
      message: `is waiting for provisioner ${provisioner}, which has not responded`,
      facts: { provisioner },
      lines: event === undefined ? [] : [{ from: event.from, message: event.message.slice(0, 300) }],
      recommendations: [{ id: 'escalate', message: `Check that provisioner ${provisioner} is installed and running` }],
    }),
  }),
];
