import * as z from 'zod';
import type { PodAffinityTerm } from '../../../../contracts/kubernetes/scheduling.ts';
import type { PersistentVolume } from '../../../../contracts/kubernetes/storage.ts';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listItems } from '../../../actions/workloads/workload.ts';
import { findSimilarName } from '../../../evidence/cluster/configuration/nearest-name.ts';
import {
  formatNodeConstraints,
  formatRequirement,
  getPodConstraints,
  type UnmetNodeConstraint,
} from '../../../evidence/cluster/scheduling/constraints.ts';
import { getTopLevelOwner } from '../../../evidence/cluster/scheduling/pending-demand.ts';
import { getRequiredTerms, listAffinityPeers } from '../../../evidence/cluster/scheduling/pod-affinity.ts';
import {
  formatTaint,
  isConditionTaint,
  isControlPlaneTaint,
  type Taint,
} from '../../../evidence/cluster/scheduling/taints.ts';
import { listPvcReferences } from '../../../evidence/cluster/storage/pvcs.ts';
import type { Recommendation } from '../../../evidence/finding.ts';
import type { Cause } from '../cause.ts';
import { pickOnly } from '../fix.ts';
import {
  changeScheduling,
  isPlatform,
  mapRequirements,
  matchNodes,
  type Option,
  preferAffinity,
} from '../fixes/scheduling.ts';
import { readSchedulerMessage, simulateScheduling, type WorkloadContext } from '../fixes/workloads.ts';
import { templateFields } from '../template-fields.ts';
import { named } from '../wording.ts';
import { defineSchedulingCause } from './define.ts';

/** Detects pods whose node selector, affinity, tolerations or volume topology match no node. */
export const nodeConstraintCauses: readonly Cause[] = [
  defineSchedulingCause({
    id: 'pod.node-selector-matches-nothing',
    title: 'FailedScheduling: no node matches the node selector or affinity',
    summary: 'cannot be scheduled because no node matches its node selector or affinity',
    describe: ({ required }) => ({
      title: named`No node matches ${required}`,
      summary: named`cannot be scheduled because it requires a node with ${required}`,
    }),
    blocker: 'node-affinity',
    facts: { where: z.enum(['nodeSelector', 'nodeAffinity']), required: z.string() },
    recommendations: ['workload.set-scheduling', 'escalate'],
    explain({ unmet }, { view, unschedulable }) {
      const { where, requirement, availableValues } = unmet;
      const required =
        requirement === undefined
          ? formatNodeConstraints(getPodConstraints(unschedulable.pod) ?? {})
          : formatRequirement(requirement);
      const existingValues =
        availableValues.length === 0
          ? 'no eligible node has that label'
          : `nodes have ${availableValues.slice(0, 8).join(', ')}`;
      const detail = requirement === undefined ? '' : `: ${existingValues}`;
      return {
        facts: { where, required },
        lines: [{ from: citeObject(view.object), message: `${where} requires ${required}${detail}` }],
        recommendations: recommendSelectorFix(unmet, required),
      };
    },
    producedBy: templateFields.placement,
    fixes: [matchNodes],
  }),
  defineSchedulingCause({
    id: 'pod.taint-not-tolerated',
    title: 'FailedScheduling: all eligible nodes have an untolerated taint',
    summary: 'cannot be scheduled because it does not tolerate the taints of the eligible nodes',
    describe: ({ taint }) => ({
      title: named`Taint ${taint} is not tolerated`,
      summary: named`cannot be scheduled because the eligible nodes have the taint ${taint}`,
    }),
    blocker: 'taint',
    facts: { taint: z.string().optional() },
    recommendations: ['workload.set-scheduling', 'escalate'],
    explain({ taint }, { view }) {
      if (taint === undefined) {
        const message = 'Compare the tolerations with the taints in `kubectl describe nodes`, and add the missing one';
        return {
          facts: { taint: undefined },
          lines: [],
          recommendations: [{ id: 'workload.set-scheduling', message }],
        };
      }
      const text = formatTaint(taint);
      const similarToleration = (
        view.template.spec.tolerations as { key?: unknown; value?: unknown }[] | undefined
      )?.find((toleration) => toleration?.key === taint.key);
      const message =
        similarToleration === undefined
          ? `has no toleration for ${text}`
          : `has a toleration for ${taint.key} that does not match the taint ${text}`;
      return {
        facts: { taint: text },
        ...(similarToleration === undefined && { groupKey: text }),
        lines: [{ from: citeObject(view.object), message }],
        recommendations: [
          {
            id: 'workload.set-scheduling',
            message: `${similarToleration === undefined ? 'Add' : 'Correct'} the toleration for ${text} if the workload should run on these nodes`,
            params: { taint: text },
          },
          { id: 'escalate', message: `Remove the taint ${taint.key} from the nodes if it is unintended` },
        ],
      };
    },
    producedBy: templateFields.placement,
    fixes: [
      // Tolerates the taints of the nodes that would otherwise accept the pod.
      changeScheduling((context) => {
        const current = listItems(context.template.spec.tolerations);
        const countKnownKeys = (taints: readonly Taint[]) =>
          taints.filter(({ key }) => current.some((item) => item.key === key)).length;
        return listBlockingTaints(context)
          .filter((taints) => !taints.some((taint) => isControlPlaneTaint(taint) || isConditionTaint(taint)))
          .sort((a, b) => countKnownKeys(b) - countKnownKeys(a) || a.length - b.length)
          .map((taints) => {
            const added = taints.map(({ key, value, effect }) => ({
              key,
              operator: value ? 'Equal' : 'Exists',
              ...(value && { value }),
              ...(effect && { effect }),
            }));
            return [
              { tolerations: [...current, ...added] },
              `The matching nodes have the taint ${taints.map(formatTaint).join(', ')}. Check that they are meant for this workload.`,
              'estimate',
            ];
          });
      }),
    ],
  }),
  defineSchedulingCause({
    id: 'pod.affinity-matches-no-pod',
    title: 'FailedScheduling: required pod affinity matches no pods',
    summary: 'cannot be scheduled because no pod matches its pod affinity',
    blocker: 'pod-affinity',
    facts: { rule: z.string(), required: z.string() },
    recommendations: ['workload.set-scheduling'],
    explain(_, { cluster, view, unschedulable }) {
      const pendingPeers = listAffinityPeers(cluster, unschedulable.pod).filter(({ spec }) => !spec.nodeName);
      const required = getRequiredTerms(getPodConstraints(unschedulable.pod), 'podAffinity')
        .map(formatAffinityTerm)
        .join('; ');
      return {
        facts: { rule: 'podAffinity', required },
        causedBy: pendingPeers.map((peer) => getTopLevelOwner(cluster, peer)),
        lines: [{ from: citeObject(view.object), message: `podAffinity requires a pod with ${required}` }],
        recommendations: [
          {
            id: 'workload.set-scheduling',
            message: 'Correct the selector, namespace or topology key of the podAffinity, or make it preferred',
          },
        ],
      };
    },
    producedBy: templateFields.placement,
    fixes: [preferAffinity('podAffinity')],
  }),
  defineSchedulingCause({
    id: 'pod.volume-node-affinity-conflict',
    title: 'FailedScheduling: volume node affinity conflict',
    summary: 'cannot be scheduled on any node that can reach its volume',
    describe: ({ volume }) => ({ summary: named`cannot be scheduled on any node that can reach volume ${volume}` }),
    blocker: 'volume',
    facts: { claims: z.array(z.string()).optional(), volume: z.string().optional() },
    recommendations: ['workload.set-scheduling', 'escalate'],
    explain({ volume }, { unschedulable }) {
      if (volume === undefined) {
        const claims = listPvcReferences(unschedulable.pod).map(({ claim }) => claim);
        const message = `Provide a node in the zone of the volume behind PVC ${claims.join(', ')}. Do not delete the volume`;
        return { facts: { claims, volume: undefined }, lines: [], recommendations: [{ id: 'escalate', message }] };
      }
      const { name } = volume.metadata;
      const where = formatVolumeTopology(volume);
      return {
        facts: { volume: name, claims: undefined },
        lines: [
          {
            from: citeObject(volume),
            message: `is accessible only from nodes with ${where}, and the pod cannot run on any of them`,
          },
        ],
        recommendations: [
          {
            id: 'workload.set-scheduling',
            message: `Allow the pod to run on nodes that can access volume ${name}: ${where}`,
          },
          { id: 'escalate', message: `Add a node that can access the volume. Do not delete the volume` },
        ],
      };
    },
    producedBy: templateFields.placement,
    fixes: [
      // Removes the node requirements that keep a pod away from its volume.
      changeScheduling((context) =>
        // The PVCs of a StatefulSet are not in its template, so the result could not be checked.
        context.workload.object.kind === 'StatefulSet'
          ? []
          : [[unpin(context), 'The pods can run only where their volume is.']],
      ),
    ],
  }),
];

function formatAffinityTerm({ labelSelector, topologyKey }: PodAffinityTerm): string {
  const labels = Object.entries(labelSelector?.matchLabels ?? {}).map(([key, value]) => `${key}=${value}`);
  const expressions = (labelSelector?.matchExpressions ?? []).map(formatRequirement);
  return `${[...labels, ...expressions].join(', ')} in the same ${topologyKey}`;
}

/** Formats a volume's node affinity, or its zone label if it has none. */
function formatVolumeTopology({ spec, metadata }: PersistentVolume): string {
  const terms = spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const requirements = terms.map((term) => (term.matchExpressions ?? []).map(formatRequirement).join(' and '));
  return (
    requirements.filter(Boolean).join(' or ') ||
    `zone ${metadata.labels?.['topology.kubernetes.io/zone'] ?? 'matching the volume'}`
  );
}

function recommendSelectorFix(
  { where, requirement, availableValues }: UnmetNodeConstraint,
  required: string,
): Recommendation[] {
  const requiredValue = requirement?.operator === 'In' ? requirement.values?.[0] : undefined;
  const suggestion =
    requiredValue === undefined
      ? undefined
      : (findSimilarName(requiredValue, availableValues) ?? pickOnly(availableValues));
  const key = requirement?.key ?? '';
  const change: Recommendation =
    suggestion === undefined
      ? { id: 'workload.set-scheduling', message: `Correct or remove ${required} in the ${where}` }
      : {
          id: 'workload.set-scheduling',
          message: `Use ${key}=${suggestion} instead, which matches existing nodes`,
          params: { key, value: suggestion },
        };
  return [change, { id: 'escalate', message: `Add or label a node to match ${required}` }];
}

const unpin = ({ template }: WorkloadContext): Option[0] =>
  mapRequirements(template, (item) => (isPlatform(item) ? item : undefined));

/** Lists the taints that keep the pod off each node. Without nodes, uses the scheduler's message. */
function listBlockingTaints(context: WorkloadContext): (readonly Taint[])[] {
  const results = simulateScheduling(context, context.template);
  if (results !== undefined)
    return results.flatMap(({ failures: [first, second] }) =>
      first?.is === 'taint' && second === undefined ? [first.taints] : [],
    );
  const matches = readSchedulerMessage(context).matchAll(/taint \{([\w./-]{1,317}): ([\w.-]{0,63})\}/g);
  return [...matches].map(([, key = '', value]) => [{ key, value }]);
}
