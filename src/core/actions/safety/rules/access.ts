// Changes that widen access. Even a revert or a rule's fix that does so is confirmed, because it may reopen a hole.

import type { FieldDiff } from '../../../../contracts/changes/change.ts';
import type { Resource } from '../../../../contracts/common/resource.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { findAccessProtection } from '../../../../shared/kubernetes/protection.ts';
import { formatResource } from '../../../../views/common/resource.ts';
import { joinPath, listValueChanges, listValues } from '../../../evidence/changes/fields.ts';
import { getField } from '../../../evidence/changes/revert.ts';
import { isWorkloadKind } from '../../../evidence/cluster/workloads/kinds.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { toObjectKey, toTargetKey } from '../../../evidence/format.ts';
import type { SettingChange } from '../../../evidence/settings/settings.ts';
import { asRecord } from '../../../evidence/state/parse.ts';
import { isJsonEqual } from '../../../platform/common/json.ts';
import { hasPlaceholder } from '../../../platform/common/redaction.ts';
import { getTemplatePath, listItems } from '../../workloads/workload.ts';
import { listChangedSettings } from '../effect.ts';
import type { Effect } from '../effects/effects.ts';
import { isOpaqueKind } from '../effects/reserved.ts';
import { adviseAgainst, confirm, confirmDanger, doubt, type Objection, type SafetyRule } from '../rule.ts';

/** What a change allows, as a clause. It is a known danger only if a protection certainly ends. */
interface Widening {
  clause: string;
  isCertain: boolean;
}
const certainly = (clause: string): Widening[] => [{ clause, isCertain: true }];
const possibly = (clause: string): Widening[] => [{ clause, isCertain: false }];

type Test = (change: FieldDiff) => boolean;
const always: Test = () => true;
const isSet: Test = ({ after }) => after !== undefined && after !== false && !isJsonEqual(after, {});
const wasSet: Test = ({ before }) => before !== undefined && before !== false && !isJsonEqual(before, {});
const isNotFalse: Test = ({ after }) => after !== false;

const secretReference = /\.(?:secretKeyRef\.name|secretRef\.name|secret\.(?:secretName|name))$/;

/** Fields of a pod template, and the changes to them that give its pods more access. The first match decides. */
const podFields: [field: RegExp, effect: string, widens: Test][] = [
  [/\.serviceAccountName$/, 'run as another ServiceAccount', always],
  [/\.automountServiceAccountToken$/, 'get a token for the Kubernetes API', isNotFalse],
  [/\.host(?:Network|PID|IPC)$|\.hostPath\.path$|\.hostPort$/, 'get access to their node', isSet],
  [/\.hostUsers$/, 'get access to their node', isNotFalse],
  [secretReference, 'can read a Secret', isSet],
  [
    /securityContext\.(?:privileged|capabilities\.add\.\d+|sysctls\..*|windowsOptions\.hostProcess)$/,
    'get more privileges',
    isSet,
  ],
  [/securityContext\.(?:runAsNonRoot|readOnlyRootFilesystem|capabilities\.drop\.\d+)$/, 'get more privileges', wasSet],
  [/securityContext\.allowPrivilegeEscalation$/, 'get more privileges', isNotFalse],
  [/securityContext\.runAs(?:User|Group)$/, 'may run as root', ({ after }) => !after],
  [
    /securityContext\.(?:seccompProfile|appArmorProfile|seLinuxOptions|procMount)/,
    'get more privileges',
    ({ after }) => after !== 'RuntimeDefault',
  ],
  [/\.runtimeClassName$/, 'leave their container runtime class', wasSet],
];

/** Annotations with which ingress controllers and cloud load balancers limit who can connect. */
const exposureAnnotation =
  /^metadata\.annotations\..*(?:auth|allowlist|whitelist|denylist|source-range|cidr|internal|scheme|load-balancer-type|security|waf|middlewares|ssl|tls)/i;

// The words in the name of a setting that show what it does.
const permission = /\b(?:allow|anonymous|bypass|insecure|noauth|public|unauthenticated|unsafe)\b/;
const protection =
  /\b(?:acl|o?auth[nz]?|authenticat\w+|authori[sz]\w+|csrf|encrypt\w*|mfa|protected|rbac|secure|security|ssl|(?:pg)?sslmode|m?tls|verif\w+)\b/;
const negation = /\b(?:disabled?|no|skip)\b/;
const allowList = /\b(?:admins|allow(?:ed|list)?|origins?|permitted|trusted|whitelist)\b/;
const denyList = /\b(?:banned|blacklist|block(?:ed|list)|den(?:y|ied|ylist)|revoked)\b/;

const anyAddress = ['0.0.0.0/0', '::/0'];

const isOn = (value = ''): boolean => /^(?:true|yes|on|enabled?|required?|1)$/i.test(value);
const isOff = (value = ''): boolean => /^(?:false|no|off|disabled?|none)$/i.test(value);
const listEntries = (value = ''): string[] =>
  value.split(/[\s,;"'[\]]+/).filter((item) => !/^\d*$/.test(item) && !isOn(item) && !isOff(item));

/** A connection string has settings of its own, as in `?sslmode=disable`. */
function withQuerySettings(change: SettingChange): SettingChange[] {
  const [old, query] = [change.before, change.after].map(
    (url) => new URLSearchParams(/:\/\/\S*?\?(\S*)/.exec(url ?? '')?.[1]),
  );
  const names = new Set([...(old?.keys() ?? []), ...(query?.keys() ?? [])]);
  const inner = [...names].map((name) => ({
    name,
    before: old?.get(name) ?? undefined,
    after: query?.get(name) ?? undefined,
  }));
  return [change, ...inner];
}

/** Says how a setting seems to give more access, judging by its name. */
function describeOpenedSetting({ name, before, after }: SettingChange): Widening[] {
  // A plan has placeholders where the live object has credentials.
  if (hasPlaceholder(after ?? '')) return [];
  const words = name
    .replace(/([a-z])([A-Z])/g, '$1 $2')
    .replaceAll('_', ' ')
    .toLowerCase();
  if (permission.test(words) || (protection.test(words) && negation.test(words))) {
    if (isOn(after) && !isOn(before)) return certainly(`${name} is switched on`);
  } else if (protection.test(words) && before !== undefined && !isOff(before)) {
    if (isOff(after) || (isOn(before) && (!after || after === '0'))) return certainly(`${name} is switched off`);
  }
  const [old, entries] = [listEntries(before), listEntries(after)];
  if (anyAddress.some((range) => entries.includes(range) && !old.includes(range)))
    return certainly(`${name} applies to every address`);
  if (denyList.test(words)) return old.some((item) => !entries.includes(item)) ? possibly(`${name} blocks less`) : [];
  const allowsOthers = entries.some((item) => !old.includes(item)) || (old.length > 0 && !after);
  return allowList.test(words) && allowsOthers ? possibly(`${name} may allow what it does not allow now`) : [];
}

const listHosts = ({ spec }: KubeObject): unknown[] =>
  [...listValues(spec).values()]
    .filter(({ path }) => /(?:host|hostnames\.\d+|path|path\.value)$/.test(joinPath(path)))
    .map(({ text }) => text);

/** Lists what a change to an object allows that is not allowed now, as clauses. */
function listWidenings(before: KubeObject, after: KubeObject): Widening[] {
  const label = `${after.kind} ${after.metadata.name}`;
  const changes = listValueChanges(before, after);
  const has = (field: RegExp, test = always) =>
    changes.some((change) => field.test(joinPath(change.path)) && test(change));
  switch (after.kind) {
    case 'NetworkPolicy':
      return allowsMore(asRecord(before.spec), asRecord(after.spec))
        ? possibly(`${label} may allow traffic that is blocked now`)
        : [];
    case 'ServiceAccount':
      return has(/^metadata\.annotations\.|^imagePullSecrets/, isSet) || has(/^automount/, isNotFalse)
        ? possibly(`the pods of ${label} may get a token, a cloud identity or a pull secret`)
        : [];
    case 'Namespace':
      return has(/^metadata\.labels/)
        ? possibly(`the policies that select ${label} by its labels may no longer apply`)
        : [];
    case 'Service': {
      const isExternal = /^(?:NodePort|LoadBalancer)$/.test(String(asRecord(after.spec).type));
      if (isExternal && has(/^spec\.type$/, (change) => change.before === 'ClusterIP'))
        return certainly(`${label} can be reached from outside the cluster`);
      const exposes = /^spec\.(?:type|loadBalancerSourceRanges|selector|ports)\b/;
      return has(/^spec\.externalIPs/, isSet) || (isExternal && (has(exposes) || has(exposureAnnotation)))
        ? possibly(`${label} changes what can be reached from outside the cluster`)
        : [];
    }
    case 'Ingress':
    case 'HTTPRoute': {
      const known = listHosts(before);
      const hosts = listHosts(after);
      const isWider =
        hosts.some((host) => !known.includes(host)) ||
        has(/^spec\.(?:tls\.|.*\.filters\.|hostnames\.|rules\.\d+\.host$|.*\.matches\.)/, wasSet) ||
        has(/^spec\.(?:ingressClassName|parentRefs|defaultBackend)/) ||
        has(exposureAnnotation);
      return isWider ? possibly(`${label} may accept requests that it does not accept now`) : [];
    }
    case 'Node': {
      const [old, taints] = [before, after].map(({ spec }) => listItems(asRecord(spec).taints));
      return old?.some(({ key }) => !taints?.some((taint) => taint.key === key))
        ? possibly(`${label} accepts pods that its taint keeps away now`)
        : [];
    }
    default: {
      // A custom resource can have the fields of a pod at any depth.
      const root = isOpaqueKind(after.kind) ? [] : getTemplatePath(after.kind);
      const [old, template] = [before, after].map((object) => getField(object, root));
      return listValueChanges(old, template).flatMap((change) => {
        const path = joinPath(change.path);
        // Another key of a Secret, or another variable for it, is no new access.
        if (secretReference.test(path) && usesSecret(old, change.after)) return [];
        const [, effect, widens] = podFields.find(([field]) => field.test(path)) ?? [];
        // Another ServiceAccount or Secret may give less access than the present one.
        const isOtherIdentity = path.endsWith('.serviceAccountName') || secretReference.test(path);
        return widens?.(change) ? (isOtherIdentity ? possibly : certainly)(`the pods of ${label} ${effect}`) : [];
      });
    }
  }
}

const usesSecret = (template: unknown, name: unknown): boolean =>
  [...listValues(template).values()].some(({ path, value }) => secretReference.test(joinPath(path)) && value === name);

/** A policy allows nothing new only if it isolates the same pods in the same directions, and gains no rule. */
function allowsMore(before: Record<string, unknown>, after: Record<string, unknown>): boolean {
  const gainsRule = ['ingress', 'egress'].some((direction) =>
    listItems(after[direction]).some((rule) => !listItems(before[direction]).some((old) => isJsonEqual(old, rule))),
  );
  if (before.podSelector === undefined) return gainsRule;
  const losesType = [before.policyTypes ?? []].flat().some((type) => ![after.policyTypes].flat().includes(type));
  return gainsRule || losesType || !isJsonEqual(before.podSelector, after.podSelector);
}

/** Asks for a confirmation of each change that widens access. */
export const access: SafetyRule = {
  id: 'access',
  check(effect) {
    // While a rollout is stuck, the pods of the revision that the plan returns to still have their access.
    const stillRunning = effect.workloads.filter(({ restored }) => restored?.availability === 'now');
    const isNew = (resource: Resource) =>
      !stillRunning.some(({ after }) => toObjectKey(after) === toTargetKey(resource));
    const { workloads = [], others = [] } = Object.groupBy(effect.created, ({ kind }) =>
      isWorkloadKind(kind) ? 'workloads' : 'others',
    );
    const listAccess = (object: KubeObject) => listCreatedAccess(object, effect.isRevert);
    const widenings = [
      ...listChangedSettings(effect)
        .filter(({ resource }) => isNew(resource))
        .flatMap(withQuerySettings)
        .flatMap(describeOpenedSetting),
      ...effect.objects.flatMap(({ before, after }) => (isNew(toTarget(after)) ? listWidenings(before, after) : [])),
      ...others.flatMap(listAccess),
      ...effect.effects.flatMap(listAwsAccess),
      ...effect.effects.flatMap(listAccessControl),
    ];
    // Together with another sign of intent, this shows that someone meant to close it.
    const isUnwanted = effect.plan.reverses?.intent !== undefined;
    return [
      ...widenings.flatMap((widening) => objectTo(widening, isUnwanted)),
      // Nearly every workload reads a Secret, so that is no second sign that its deletion was intended.
      ...workloads.flatMap(listAccess).flatMap((widening) => objectTo(widening, false)),
    ];
  },
};

function objectTo({ clause, isCertain }: Widening, isUnwanted: boolean): Objection[] {
  const message = `this widens access: ${clause}`;
  if (!isCertain) return (isUnwanted ? doubt : confirm)(message);
  return (isUnwanted ? adviseAgainst : confirmDanger)(`${message}. What is protected now can then be read or changed`);
}

/** Even an earlier state of a role or a webhook can grant access that somebody has revoked for a reason. */
function listAccessControl({ resource, step }: Effect): Widening[] {
  // The rule `deletion` says what a deletion does.
  if ('dependents' in step) return [];
  const harm = findAccessProtection(resource)?.harm;
  return harm === undefined ? [] : certainly(`a change of ${formatResource(resource)} ${harm}`);
}

function listAwsAccess({ resource, field }: Effect): Widening[] {
  const name = formatResource(resource);
  // Without a user, a container runs as that of its image.
  if (field?.schema === 'spec.containers.*.user' && /^(?:root|0|)(?::|$)/.test(field.after ?? ''))
    return certainly(`${name} may run as root`);
  if (field?.after === undefined) return [];
  if (/^spec\.(?:hostAccess|containers\.\*\.(?:privileged|addedCapabilities))\b/.test(field.schema))
    return certainly(`${name} gets more privileges, or access to its host`);
  if (/^spec\.(?:role|executionRole)$/.test(field.schema))
    return possibly(`${name} runs with the IAM role ${field.after}`);
  return field.schema.endsWith('.secrets.*.valueFrom') ? possibly(`${name} can read a secret`) : [];
}

function listCreatedAccess(object: KubeObject, isRevert: boolean): Widening[] {
  const { apiVersion, kind, metadata } = object;
  // The pods that still run have the settings of a deleted ConfigMap. A copy of a Job has the access of the original.
  if (kind === 'ConfigMap' || kind === 'Job') return [];
  if (kind === 'ServiceAccount')
    return possibly(`every role that is bound to ServiceAccount ${metadata.name} applies${isRevert ? ' again' : ''}`);
  return listWidenings({ apiVersion, kind, metadata: { name: metadata.name } }, object);
}
