// Grants that name a kind, such as `clusters.postgresql.cnpg.io`, instead of an action group.

import { MendgateError } from '../../contracts/common/errors.ts';
import type { GroupGrant, RbacRule } from '../../contracts/deployment/clusters.ts';
import { formatGrantName } from '../../contracts/deployment/clusters.ts';
import { knownTypes } from '../../contracts/kubernetes/any-kind.ts';
import { kinds, parseGroup } from '../../contracts/kubernetes/core.ts';
import { listKindsDeletedWith } from '../../shared/kubernetes/dependents.ts';
import { protectedKinds } from '../../shared/kubernetes/protection.ts';
import { compileTrustedPattern } from '../../text/text.ts';

const matchAny = (types: readonly { group: string; plural: string }[]): string =>
  `^(${types.map((type) => formatGrantName(type).replaceAll('.', '[.]')).join('|')})$`;

const { Deployment, StatefulSet, DaemonSet, Rollout, CronJob, Job } = kinds;
const credentials = {
  pattern: '^secrets[.]core$|[.](rbac[.]authorization|authentication)[.]k8s[.]io$',
  reason: 'gives access to credentials or permissions, so it cannot be granted',
};
const protectedPattern = protectedKinds
  .flatMap(({ groups = [], coreKinds = {} }) => [
    ...groups.map((group) => `.${group}$`),
    ...Object.values(coreKinds).map((plural) => `^${plural}.core$`),
  ])
  .join('|')
  .replaceAll('.', '[.]');

/** Mendgate deletes what a controller has created itself, instead of leaving that to the garbage collector. */
export const listDependentRules = (kind: string): RbacRule[] =>
  listKindsDeletedWith(kind).map((item) => ({
    apiGroup: kinds[item].group,
    resources: [kinds[item].plural],
    verbs: ['delete'],
  }));

/** The further rules that the grant of each kind needs. */
export const dependentRules: Readonly<Record<string, RbacRule[]>> = Object.fromEntries(
  Object.entries(kinds)
    .map(([kind, type]) => [formatGrantName(type), listDependentRules(kind)] as const)
    .filter(([, rules]) => rules.length > 0),
);

/**
 * What decides whether a kind can be granted, and which rules it then gets. It is data, so that the Helm chart can apply
 * it too. The patterns are valid in both JavaScript and Go.
 */
export const kindGrantRules = {
  namePattern: '^[a-z][a-z0-9-]{0,62}([.][a-z0-9][a-z0-9-]{0,62}){1,8}$',
  /** These can be named without their API group, unless an action group has the same name. */
  corePlurals: [
    ...knownTypes.filter(({ group }) => group === '').map(({ plural }) => plural),
    ...['endpoints', 'replicationcontrollers', 'secrets'],
  ],
  /** The dry run tests the pod template of these kinds by creating a Pod. */
  templatePattern: matchAny([Deployment, StatefulSet, DaemonSet, Rollout, CronJob, Job]),
  read: { verbs: ['get', 'list'], refusals: [credentials] },
  write: {
    verbs: ['get', 'list', 'patch', 'create', 'delete'],
    refusals: [
      credentials,
      {
        pattern: matchAny(knownTypes.filter(({ namespaced }) => !namespaced)),
        reason: 'is cluster-scoped, and a kind is granted only in namespaces',
      },
      { pattern: protectedPattern, reason: 'decides who has access or what is admitted, so Mendgate never writes it' },
    ],
  },
};

/** The permission that the dry run of a pod template needs. */
export const podDryRunRule: RbacRule = { apiGroup: '', resources: ['pods'], verbs: ['create'] };

/** Whether the dry run of a write to a kind also needs {@link podDryRunRule}. */
export const hasPodTemplate = (name: string): boolean =>
  compileTrustedPattern(kindGrantRules.templatePattern).test(name);

/** Returns the full name of the kind that a grant names. It is undefined if the text does not have the form of one. */
export function parseGrantName(text: string): string | undefined {
  const name = kindGrantRules.corePlurals.includes(text) ? `${text}.core` : text;
  return compileTrustedPattern(kindGrantRules.namePattern).test(name) ? name : undefined;
}

/** Says why a kind cannot be granted, as a predicate. Returns undefined if it can. */
export const findGrantRefusal = (name: string, access: 'read' | 'write'): string | undefined =>
  kindGrantRules[access].refusals.find(({ pattern }) => compileTrustedPattern(pattern).test(name))?.reason;

function buildRule(name: string, access: 'read' | 'write'): RbacRule {
  const refusal = findGrantRefusal(name, access);
  if (refusal !== undefined)
    throw new MendgateError('InvalidInput', `${name} ${refusal}`, 'Remove it from the grants.');
  const [plural = '', ...labels] = name.split('.');
  return { apiGroup: parseGroup(labels.join('.')), resources: [plural], verbs: kindGrantRules[access].verbs };
}

/**
 * Generates the rules that let the reader read further kinds.
 *
 * @throws MendgateError `InvalidInput` for a wildcard, another invalid name, or a kind that cannot be granted.
 */
export function resolveReads(requests: readonly string[]): RbacRule[] {
  const names = requests.map((text) => {
    const name = parseGrantName(text);
    if (name !== undefined) return name;
    throw new MendgateError(
      'InvalidInput',
      `"${text}" is not the name of a kind`,
      'Name each kind as PLURAL.GROUP, such as clusters.postgresql.cnpg.io. Wildcards are not accepted.',
    );
  });
  return [...new Set(names)].map((name) => buildRule(name, 'read'));
}

/**
 * Generates the rules to read, patch, create and delete the objects of a kind.
 *
 * @param name - As {@link parseGrantName} returns it.
 * @throws MendgateError `InvalidInput` for a kind that cannot be granted, or without namespaces.
 */
export function resolveKindGrant(name: string, namespaces: readonly string[] | undefined): GroupGrant {
  const executor = [buildRule(name, 'write'), ...(dependentRules[name] ?? [])];
  if (namespaces === undefined)
    throw new MendgateError('InvalidInput', `the grant of ${name} names no namespaces`, `Write ${name}=shop,billing.`);
  const dryRun = hasPodTemplate(name) ? [...executor, podDryRunRule] : executor;
  return { group: name, namespaces, reader: [buildRule(name, 'read')], dryRun, executor };
}
