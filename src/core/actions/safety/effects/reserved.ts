// Recognizes the kinds of value that a model never writes. These patterns can miss a setting with an unusual name. That
// does not make its edit safe, because every edit but a bounded increase of a known capacity is confirmed.

import { getShortKind } from '../../../../contracts/kubernetes/any-kind.ts';
import { AnyKind, type Kind } from '../../../../contracts/kubernetes/core.ts';
import { templateKinds } from '../../workloads/workload.ts';
import { splitName } from './assignments.ts';

/** The kinds of value that a model never writes. An `address` is one that does not name a Service. */
export type ReservedKind = 'image' | 'binary file' | 'address' | 'identity' | 'security setting';

/** The kinds of object whose fields the safety rules know. */
const checkedKinds: readonly Kind[] = [
  ...templateKinds,
  'Job',
  'Pod',
  'ConfigMap',
  'Service',
  'Ingress',
  'HTTPRoute',
  'NetworkPolicy',
  'HorizontalPodAutoscaler',
  'PodDisruptionBudget',
  'PersistentVolumeClaim',
  'ResourceQuota',
  'LimitRange',
  'Node',
  'ServiceAccount',
];

/** Whether Mendgate cannot tell what a controller does with the fields of a kind, as for any custom resource. */
export const isOpaqueKind = (kind: string): boolean =>
  !checkedKinds.some((item) => item === kind) && AnyKind.safeParse(kind).success;

type FieldPatterns = readonly [ReservedKind, schema: RegExp][];

/** Source: the pod spec in Kubernetes 1.36. These fields mean the same at any depth of any kind. */
const podFields: FieldPatterns = [
  ['image', /\.\w*[iI]mages?(?:\.|$)/],
  [
    'security setting',
    /\.(?:\w*[sS]ecurityContext|privileged|runtimeClassName|automount\w+|host(?:Network|PID|IPC|Port|Path|Users)|shareProcessNamespace|volumeMounts\.\*\.readOnly|mountPropagation)(?:\.|$)/,
  ],
  [
    'identity',
    /\.(?:serviceAccount\w*|secrets|imagePullSecrets|valueFrom(?!\.(?:configMapKey|field|resourceField)Ref\.)|envFrom(?!\.\*\.configMapRef\.))(?:\.|$)|\.volumes\.\*\.(?!name$|emptyDir|configMap\.|downwardAPI\.|persistentVolumeClaim\.claimName)/i,
  ],
  ['address', /\.(?:hostAliases|dnsConfig(?!\.options\.))(?:\.|$)/],
];

/** Source: the other specs of the checked kinds in Kubernetes 1.36, and the recorded settings of AWS resources. */
const platformFields: FieldPatterns = [
  ['image', /^spec\.(?:taskDefinition|aliases|layers|runtime)\b/],
  ['binary file', /^binaryData/],
  [
    'security setting',
    /\.(?:addedCapabilities|hostAccess|readOnly|tls|filters|loadBalancer\w+|externalIPs|nodePort|parentRefs|ingressClassName)(?:\.|$)|^spec\.type$/,
  ],
  ['identity', /\.(?:user|role|executionRole)(?:\.|$)/],
  ['address', /\.resource\.(?:name|kind)$|\.backendRefs\.\*\.(?:kind|group)$/],
];

/** By the conventions of the Kubernetes API, a reference to another object ends with `Ref`. That object can be a credential. */
const opaqueFields: FieldPatterns = [
  [
    'identity',
    /\.(?!backendRefs|configMap(?:Key)?Ref|fieldRef|resourceFieldRef)\w+Refs?\.(?!.*[pP]ort$)|\.\w*(?:[sS]ecret|[cC]redential)s?(?:Names?)?(?:\.|$)/,
  ],
  ['security setting', /\.caBundle$/],
];

/** Every field of these decides who has access, also in a vendor's own variant of the kind. */
const securityKind = /(?:NetworkPolicy|ServiceAccount)$/;

/** Returns the reserved kind of a field, by its place in an object of this kind. The first match decides. */
export function findReservedField(kind: string, schema: string): ReservedKind | undefined {
  if (securityKind.test(getShortKind(kind))) return 'security setting';
  const patterns = [...podFields, ...(isOpaqueKind(kind) ? opaqueFields : platformFields)];
  return patterns.find(([, pattern]) => pattern.test(schema))?.[0];
}

/** Matches the fields whose whole value is a host. A model can write one that its target knows. */
export const hostField = /\.(?:host|hostnames\.\*)$/;

/** Matches the fields that give a pod other settings, other data, another place or other traffic. Mendgate cannot judge those. */
export const placementField =
  /\.(?:tolerations|taints|priority(?:ClassName)?|configMap(?:Key)?Ref|configMap\.name|claimName|volumeClaimTemplates|scaleTargetRef|labels)(?:\.|$)/;

/** Returns the reserved kind of a setting that has the name of a pod's field. */
export const findReservedPodField = (name: string): ReservedKind | undefined =>
  podFields.find(([, pattern]) => pattern.test(`.${name}`))?.[0];

/** These match the name of a setting after `splitName`. */
const reservedSettings: FieldPatterns = [
  ['image', /\bimages?(?: name| repository| tag| version)?$/],
  [
    'security setting',
    /auth(?!ors?\b)|passw|requirepass|secret|credential|secur|verif|encrypt|protect|permi|privileg|ssl|tls|\b(?:token|acl|allow\w*|deny|admins?|cors|csrf|origins?|trust\w*|anonymous|public|cert\w*|ca|jwt|jwks|oidc|whitelist|(?:api|access|private|signing) keys?)\b/,
  ],
  ['identity', /user(?!s\b| ?agent)|login|\b(?:roles?|account|arn|client id|issuer|principals?)\b/],
];

/** Returns the reserved kind of an application's setting, by its name. */
export const findReservedSetting = (name: string): ReservedKind | undefined =>
  reservedSettings.find(([, pattern]) => pattern.test(splitName(name)))?.[0];
