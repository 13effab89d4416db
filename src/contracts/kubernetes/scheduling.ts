import * as z from 'zod';
import { LabelSelector, SelectorRequirement } from './core.ts';

/** Fields accept null, which handwritten manifests use for omitted values. */
const nullishString = z.string().nullish();
const ResourceList = z.record(z.string(), z.union([z.number(), z.string()])).nullish();

/** One term of a required node affinity. A node must match all of its expressions. */
export const NodeSelectorTerm = z.looseObject({
  matchExpressions: z.array(SelectorRequirement).nullish(),
  matchFields: z.array(SelectorRequirement).nullish(),
});
export type NodeSelectorTerm = z.infer<typeof NodeSelectorTerm>;

/** Allows a pod to run on nodes with a matching taint. */
export const Toleration = z.looseObject({
  key: nullishString,
  operator: nullishString,
  value: nullishString,
  effect: nullishString,
});
export type Toleration = z.infer<typeof Toleration>;

/** Selects the pods to co-locate with or avoid within a topology domain. */
export const PodAffinityTerm = z.looseObject({
  topologyKey: z.string(),
  labelSelector: LabelSelector.nullish(),
  namespaces: z.array(z.string()).nullish(),
  namespaceSelector: LabelSelector.nullish(),
});
export type PodAffinityTerm = z.infer<typeof PodAffinityTerm>;
const PodAffinity = z
  .looseObject({ requiredDuringSchedulingIgnoredDuringExecution: z.array(PodAffinityTerm).nullish() })
  .nullish();

/** Limits how unevenly pods may be spread across topology domains. */
export const TopologySpreadConstraint = z.looseObject({
  maxSkew: z.number(),
  topologyKey: z.string(),
  whenUnsatisfiable: nullishString,
  labelSelector: LabelSelector.nullish(),
  matchLabelKeys: z.array(z.string()).nullish(),
  minDomains: z.number().nullish(),
  nodeAffinityPolicy: nullishString,
  nodeTaintsPolicy: nullishString,
});
export type TopologySpreadConstraint = z.infer<typeof TopologySpreadConstraint>;

/** The fields of a pod spec that affect scheduling. */
export const PodSchedulingSpec = z.looseObject({
  nodeSelector: z.record(z.string(), z.string()).nullish(),
  affinity: z
    .looseObject({
      nodeAffinity: z
        .looseObject({
          requiredDuringSchedulingIgnoredDuringExecution: z
            .looseObject({ nodeSelectorTerms: z.array(NodeSelectorTerm).nullish() })
            .nullish(),
        })
        .nullish(),
      podAffinity: PodAffinity,
      podAntiAffinity: PodAffinity,
    })
    .nullish(),
  tolerations: z.array(Toleration).nullish(),
  topologySpreadConstraints: z.array(TopologySpreadConstraint).nullish(),
  schedulerName: nullishString,
  priorityClassName: nullishString,
  priority: z.number().nullish(),
  runtimeClassName: nullishString,
  schedulingGates: z.array(z.looseObject({ name: z.string() })).nullish(),
  hostNetwork: z.boolean().nullish(),
  overhead: ResourceList,
  resources: z.looseObject({ requests: ResourceList }).nullish(),
  volumes: z
    .array(
      z.looseObject({
        name: z.string(),
        persistentVolumeClaim: z.looseObject({ claimName: z.string() }).nullish(),
        ephemeral: z.looseObject({}).nullish(),
      }),
    )
    .nullish(),
});
export type PodSchedulingSpec = z.infer<typeof PodSchedulingSpec>;
