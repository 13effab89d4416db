import type { PodTemplate, SelectorRequirement } from '../../../../contracts/kubernetes/core.ts';
import { listKnown } from '../../../actions/edit.ts';
import { applyScheduling, SchedulingParams } from '../../../actions/workloads/pod-spec.ts';
import { listItems } from '../../../actions/workloads/workload.ts';
import { correctTypo } from '../../../evidence/cluster/configuration/typos.ts';
import {
  formatRequirement,
  getNodeFields,
  getPodConstraints,
  listNodeRequirements,
} from '../../../evidence/cluster/scheduling/constraints.ts';
import { matchesRequirement } from '../../../evidence/cluster/workloads/label-selector.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import type { Fix, FixSource, FixValues } from '../fix.ts';
import { canSchedule, hasRunWith, onWorkload, type WorkloadContext } from './workloads.ts';

const requiredField = 'requiredDuringSchedulingIgnoredDuringExecution';
const preferredField = 'preferredDuringSchedulingIgnoredDuringExecution';

/** Scheduling fields to set, the reason, and their source unless they only drop a constraint. */
export type Option = [fields: Record<string, unknown>, reason: string, source?: FixSource];

/** Defines a fix that proposes the first option under which a node would accept the pod. */
export const changeScheduling = (listOptions: (context: WorkloadContext) => Option[]): Fix => ({
  action: 'workload.set-scheduling',
  derive: onWorkload((context) => {
    for (const [fields, reason, source = 'default'] of listOptions(context)) {
      const params = SchedulingParams.safeParse(fields).data;
      if (params === undefined) continue;
      const template = structuredClone(context.template);
      applyScheduling(template, params);
      const fits = canSchedule(context, template);
      if (fits === false || isJsonEqual(template, context.template)) continue;
      const check = fits
        ? 'With this change, a node accepts the pod.'
        : 'The nodes could not be read, so this is not confirmed.';
      return { params: params as FixValues['params'], source, reason: `${reason} ${check}` };
    }
    return undefined;
  }),
});

/** A null value removes a field. */
export const nullIfEmpty = (fields: object): object | null => (Object.keys(fields).length === 0 ? null : fields);

/** Returns the pod's affinity with one type replaced, or removed if `value` is null. */
function withAffinity({ spec }: PodTemplate, type: string, value: object | null): { affinity: object | null } {
  const { [type]: _, ...others } = asRecord(spec.affinity);
  return { affinity: nullIfEmpty({ ...others, ...(value && { [type]: value }) }) };
}

/** Rewrites each requirement of the node selector and the required node affinity. Returning undefined removes it. */
export function mapRequirements(
  template: PodTemplate,
  map: (requirement: SelectorRequirement) => SelectorRequirement | undefined,
): Option[0] {
  const constraints = getPodConstraints(template);
  const selector = Object.entries(constraints?.nodeSelector ?? {}).flatMap(
    ([key, value]) => map({ key, operator: 'In', values: [value] }) ?? [],
  );
  const { [requiredField]: required, ...preferred } = constraints?.affinity?.nodeAffinity ?? {};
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
      nullIfEmpty({ ...preferred, ...(terms.length > 0 && { [requiredField]: { nodeSelectorTerms: terms } }) }),
    ),
  };
  return Object.fromEntries(
    Object.entries(fields).filter(([field, value]) => !isJsonEqual(value, nullIfEmpty(asRecord(template.spec[field])))),
  );
}

function correctSpelling(
  requirement: SelectorRequirement,
  nodes: readonly Record<string, string>[],
): SelectorRequirement {
  const correct = (name: string, known: string[]) =>
    known.includes(name) ? name : (correctTypo(name, [...new Set(known)]) ?? name);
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
export const isPlatform = ({ key }: SelectorRequirement): boolean => /kubernetes\.io\/(?:os|arch)$/.test(key);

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

/** Corrects a node requirement that no node meets, or else removes as few requirements as possible. */
export const matchNodes = changeScheduling((context) => {
  const { template, workload } = context;
  // Nodes with these labels existed, so the nodes changed and the requirement is right.
  if (hasRunWith(context, 'nodeSelector', 'affinity')) return [];
  const nodes = listKnown(context.cluster, 'Node', undefined).map(getNodeFields);
  const isKept = (item: SelectorRequirement) =>
    isPlatform(item) || nodes.some((labels) => matchesRequirement(item, labels));
  const corrected: Option = [
    mapRequirements(template, (item) => (isKept(item) ? normalizePlatform(item) : correctSpelling(item, nodes))),
    'It misspells a label that nodes have.',
    'typo',
  ];
  // Without its selector, a DaemonSet would run on every node.
  if (workload.object.kind === 'DaemonSet') return [corrected];
  const requirements = listNodeRequirements(getPodConstraints(template) ?? {}).filter((item) => !isPlatform(item));
  const unmetByNode = nodes.map((labels) =>
    requirements.filter((item) => !matchesRequirement(item, labels)).map(formatRequirement),
  );
  const relaxed = [...new Map(unmetByNode.map((unmet) => [unmet.join(', '), unmet]))]
    .filter(([, unmet]) => unmet.length > 0)
    .sort(([, a], [, b]) => a.length - b.length)
    .map(
      ([text, unmet]): Option => [
        mapRequirements(template, (item) => (unmet.includes(formatRequirement(item)) ? undefined : item)),
        `No usable node meets all requirements, so ${text} is removed. If the pods need it, add such a node instead.`,
      ],
    );
  return [
    corrected,
    [
      mapRequirements(template, (item) => (isKept(item) ? item : undefined)),
      'No node has the required label. If the pods need such a node, add one instead.',
    ],
    ...relaxed,
  ];
});

/** Turns required pod affinity or anti-affinity into a preference. */
export const preferAffinity = (type: 'podAffinity' | 'podAntiAffinity'): Fix =>
  changeScheduling(({ template }) => {
    const rules = asRecord(asRecord(template.spec.affinity)[type]);
    const relaxed = listItems(rules[requiredField]).map((podAffinityTerm) => ({ weight: 100, podAffinityTerm }));
    if (relaxed.length === 0) return [];
    return [
      [
        withAffinity(template, type, { [preferredField]: [...listItems(rules[preferredField]), ...relaxed] }),
        `No node satisfies the required ${type}, so it becomes a preference.`,
      ],
    ];
  });

/** Lets the scheduler choose the node. */
export const clearNodeName = changeScheduling(() => [
  [{ nodeName: null }, 'The named node cannot run the pod, so the scheduler chooses one.'],
]);
