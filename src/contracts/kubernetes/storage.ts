import * as z from 'zod';
import { Condition, KubeObject, LabelSelector } from './core.ts';
import { NodeSelectorTerm } from './scheduling.ts';

const optionalString = z.string().optional();
const ResourceList = z.record(z.string(), z.union([z.number(), z.string()])).optional();

/** The spec of a PVC or of a volume claim template. */
export const PersistentVolumeClaimSpec = z.looseObject({
  accessModes: z.array(z.string()).optional(),
  /** An empty string means no class. If omitted, the default class applies. */
  storageClassName: optionalString,
  volumeName: optionalString,
  volumeMode: optionalString,
  selector: LabelSelector.optional(),
  resources: z.looseObject({ requests: ResourceList }).optional(),
});
/** A core/v1 PersistentVolumeClaim. */
export const PersistentVolumeClaim = KubeObject.extend({
  spec: PersistentVolumeClaimSpec,
  status: z
    .looseObject({ phase: optionalString, capacity: ResourceList, conditions: z.array(Condition).optional() })
    .optional(),
});
export type PersistentVolumeClaim = z.infer<typeof PersistentVolumeClaim>;

/** A core/v1 PersistentVolume. */
export const PersistentVolume = KubeObject.extend({
  spec: z.looseObject({
    capacity: ResourceList,
    accessModes: z.array(z.string()).optional(),
    storageClassName: optionalString,
    volumeMode: optionalString,
    claimRef: z.looseObject({ namespace: optionalString, name: optionalString, uid: optionalString }).optional(),
    nodeAffinity: z
      .looseObject({ required: z.looseObject({ nodeSelectorTerms: z.array(NodeSelectorTerm).optional() }).optional() })
      .optional(),
  }),
  status: z.looseObject({ phase: optionalString, message: optionalString }).optional(),
});
export type PersistentVolume = z.infer<typeof PersistentVolume>;

/** A storage.k8s.io/v1 StorageClass. */
export const StorageClass = KubeObject.extend({
  provisioner: optionalString,
  volumeBindingMode: optionalString,
  allowVolumeExpansion: z.boolean().optional(),
});
export type StorageClass = z.infer<typeof StorageClass>;
