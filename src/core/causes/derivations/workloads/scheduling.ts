import type { PodTemplate, SelectorRequirement } from '../../../../contracts/kubernetes/core.ts';
import type { Derivation } from '../../../actions/action.ts';
import { listKnown } from '../../../actions/edit.ts';
import { applyScheduling, SchedulingParams } from '../../../actions/workloads/pod-spec.ts';
import { listItems } from '../../../actions/workloads/workload.ts';
import { isJsonEqual } from '../../../common/json.ts';
import { asRecord, parseServices } from '../../../model/cluster-state/parse.ts';
import { findSimilarName } from '../../../model/configuration/nearest-name.ts';
import { selectsWorkload } from '../../../model/network/services.ts';
import { getPodConstraints } from '../../../model/scheduling/constraints.ts';
import { formatTaint, isConditionTaint, isControlPlaneTaint, type Taint } from '../../../model/scheduling/taints.ts';
import { matchesRequirement } from '../../../model/workloads/label-selector.ts';
import {
  canSchedule,
  defineFixes,
  type Fix,
  getEvidenceText,
  listNames,
  simulateScheduling,
  type WorkloadContext,
} from './define.ts';

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';

/** Scheduling fields to set, and the reason. */
type Option = [fields: Record<string, unknown>, reason: string];

/** Defines a derivation that proposes the first option under which a node would accept the pod. */
function defineSchedulingFix(
  causes: readonly string[],
  listOptions: (context: WorkloadContext) => Option[],
): Derivation {
  return defineFixes('workload.set-scheduling', causes, (context) => {
    for (const [fields, reason] of listOptions(context)) {
      const params = SchedulingParams.safeParse(fields).data;
      if (params === undefined) continue;
      const template = structuredClone(context.template);
      applyScheduling(template, params);
      const fits = canSchedule(context, template);
      if (fits === false || isJsonEqual(template, context.template)) continue;
      const check = fits
        ? 'With this change, a node accepts the pod.'
        : 'The nodes could not be read, so this is not confirmed.';
      return [{ params: params as Fix['params'], reason: `${reason} ${check}` }];
    }
    return [];
  });
}

const nullIfEmpty = (fields: object): object | null => (Object.keys(fields).length === 0 ? null : fields);

/** Returns the pod's affinity with one type replaced, or removed if `value` is null. */
function withAffinity({ spec }: PodTemplate, type: string, value: object | null): { affinity: object | null } {
  const { [type]: _, ...others } = asRecord(spec.affinity);
  return { affinity: nullIfEmpty({ ...others, ...(value && { [type]: value }) }) };
}

/** Rewrites each requirement of the node selector and the required node affinity. Returning undefined removes it. */
function mapRequirements(
  template: PodTemplate,
  map: (requirement: SelectorRequirement) => SelectorRequirement | undefined,
): Option[0] {
  const constraints = getPodConstraints(template);
  const selector = Object.entries(constraints?.nodeSelector ?? {}).flatMap(
    ([key, value]) => map({ key, operator: 'In', values: [value] }) ?? [],
  );
  const { [REQUIRED]: required, ...preferred } = constraints?.affinity?.nodeAffinity ?? {};
  const terms = (required?.nodeSelectorTerms ?? []).flatMap((term) => {
    const lists = (['matchExpressions', 'matchFields'] as const).map(
      (field) => [field, (term[field] ?? []).flatMap((item) => map(item) ?? [])] as const,
    );
    return nullIfEmpty(Object.fromEntries(lists.filter(([, list]) => list.length > 0))) ?? [];
  });
  const fields = {
    nodeSelector: nullIfEmpty(Object.fromEntries(selector.map(({ key, values }) => [key, values?.[0]]))),
    ...withAffinity(
      template,
      'nodeAffinity',
      nullIfEmpty({ ...preferred, ...(terms.length > 0 && { [REQUIRED]: { nodeSelectorTerms: terms } }) }),
    ),
  };
  return Object.fromEntries(
    Object.entries(fields).filter(([field, value]) => !isJsonEqual(value, nullIfEmpty(asRecord(template.spec[field])))),
  );
}

const listNodeLabels = ({ cluster }: WorkloadContext): Record<string, string>[] =>
  listKnown(cluster, 'Node', undefined).map(({ metadata }) => ({ ...metadata.labels, 'metadata.name': metadata.name }));

function correctSpelling(
  requirement: SelectorRequirement,
  nodes: readonly Record<string, string>[],
): SelectorRequirement {
  const correct = (name: string, known: string[]) =>
    known.includes(name) ? name : (findSimilarName(name, [...new Set(known)]) ?? name);
  const key = correct(requirement.key, nodes.flatMap(Object.keys));
  const values = requirement.values?.map((value) =>
    correct(
      value,
      nodes.flatMap((labels) => labels[key] ?? []),
    ),
  );
  return { ...requirement, key, ...(values && { values }) };
}

/** An image cannot run on another platform, so these requirements are never removed or given another platform. */
const isPlatform = ({ key }: SelectorRequirement): boolean => /kubernetes\.io\/(?:os|arch)$/.test(key);

const platformAliases = new Map([
  ['x86_64', 'amd64'],
  ['x86-64', 'amd64'],
  ['aarch64', 'arm64'],
]);

/** Writes the same platform as the kubelet labels it: with Go's lowercase names. */
function normalizePlatform(requirement: SelectorRequirement): SelectorRequirement {
  const values = requirement.values?.map((value) => platformAliases.get(value.toLowerCase()) ?? value.toLowerCase());
  return isPlatform(requirement) && values ? { ...requirement, values } : requirement;
}

const matchNodes = defineSchedulingFix(
  ['pod.node-selector-matches-nothing', 'daemonset.matches-no-node'],
  (context) => {
    const { template, workload } = context;
    const nodes = listNodeLabels(context);
    const isKept = (item: SelectorRequirement) =>
      isPlatform(item) || nodes.some((labels) => matchesRequirement(item, labels));
    const corrected: Option = [
      mapRequirements(template, (item) => (isKept(item) ? normalizePlatform(item) : correctSpelling(item, nodes))),
      'Nodes have a near-identical label.',
    ];
    // Without its selector, a DaemonSet would run on every node.
    if (workload.object.kind === 'DaemonSet') return [corrected];
    return [
      corrected,
      [
        mapRequirements(template, (item) => (isKept(item) ? item : undefined)),
        'No node has the required label. If the pods need such a node, add one instead.',
      ],
    ];
  },
);

const unpin = ({ template }: WorkloadContext): Option[0] =>
  mapRequirements(template, (item) => (isPlatform(item) ? item : undefined));

const followVolume = defineSchedulingFix(['pod.volume-node-affinity-conflict'], (context) =>
  // The PVCs of a StatefulSet are not in its template, so the result could not be checked.
  context.workload.object.kind === 'StatefulSet'
    ? []
    : [[unpin(context), 'The pods can run only where their volume is.']],
);

/** Lists the taints that keep the pod off each node. Without nodes, uses the scheduler's message. */
function listBlockingTaints(context: WorkloadContext): (readonly Taint[])[] {
  const results = simulateScheduling(context, context.template);
  if (results !== undefined)
    return results.flatMap(({ failures: [first, second] }) =>
      first?.is === 'taint' && second === undefined ? [first.taints] : [],
    );
  const matches = getEvidenceText(context).matchAll(/taint \{([\w./-]{1,317}): ([\w.-]{0,63})\}/g);
  return [...matches].map(([, key = '', value]) => [{ key, value }]);
}

const tolerateTaint = defineSchedulingFix(['pod.taint-not-tolerated'], (context) => {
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
      ];
    });
});

const preferAffinity = defineSchedulingFix(
  ['pod.affinity-matches-no-pod', 'pod.anti-affinity-unsatisfiable'],
  ({ template, cause }) => {
    const type = cause === 'pod.affinity-matches-no-pod' ? 'podAffinity' : 'podAntiAffinity';
    const rules = asRecord(asRecord(template.spec.affinity)[type]);
    const relaxed = listItems(rules[REQUIRED]).map((podAffinityTerm) => ({ weight: 100, podAffinityTerm }));
    if (relaxed.length === 0) return [];
    return [
      [
        withAffinity(template, type, { [PREFERRED]: [...listItems(rules[PREFERRED]), ...relaxed] }),
        `No node satisfies the required ${type}, so it becomes a preference.`,
      ],
    ];
  },
);

const preferSpread = defineSchedulingFix(['pod.topology-spread-unsatisfiable'], ({ template }) => {
  // `minDomains` is valid only with DoNotSchedule.
  const relaxed = listItems(template.spec.topologySpreadConstraints).map(({ minDomains: _, ...rule }) => ({
    ...rule,
    whenUnsatisfiable: 'ScheduleAnyway',
  }));
  return [
    [
      { topologySpreadConstraints: nullIfEmpty(relaxed) },
      'The pods cannot be spread as required, so the constraint becomes a preference.',
    ],
  ];
});

const releaseHostPort = defineSchedulingFix(
  ['pod.host-port-conflict'],
  ({ cluster, namespace, template, workload }) => {
    const hasService = parseServices(listKnown(cluster, 'Service', namespace)).valid.some((service) =>
      selectsWorkload(service, { namespace, template }),
    );
    if (!hasService || template.spec.hostNetwork === true || workload.object.kind === 'DaemonSet') return [];
    return [
      [
        { hostPort: null },
        'A Service reaches the pods without a host port. Clients that use the node address lose access.',
      ],
    ];
  },
);

const clearNodeName = defineSchedulingFix(['pod.node-name-unknown', 'pod.rejected-by-kubelet'], () => [
  [{ nodeName: null }, 'The named node cannot run the pod, so the scheduler chooses one.'],
]);

const useDefaultScheduler = defineSchedulingFix(['pod.scheduler-unresponsive'], ({ template }) =>
  template.spec.schedulerName === undefined
    ? []
    : [
        [
          { schedulerName: 'default-scheduler' },
          `Scheduler ${template.spec.schedulerName} does not schedule the pods.`,
        ],
      ],
);

const correctPriorityClass = defineSchedulingFix(['pod.priority-class-missing'], (context) => {
  const similar = findSimilarName(String(context.template.spec.priorityClassName), listNames(context, 'PriorityClass'));
  return [
    [
      { priorityClassName: similar ?? null },
      similar === undefined
        ? 'The class does not exist, so the pods get the default priority.'
        : `${similar} is the only near-identical class.`,
    ],
  ];
});

/** Fixes for pods that no node accepts. */
export const schedulingDerivations = [
  matchNodes,
  followVolume,
  tolerateTaint,
  preferAffinity,
  preferSpread,
  releaseHostPort,
  clearNodeName,
  useDefaultScheduler,
  correctPriorityClass,
];
