import { getApiGroup, isCustomGroup, isKnownKind } from '../../contracts/kubernetes/any-kind.ts';
import { KubeObject } from '../../contracts/kubernetes/core.ts';

/**
 * The custom resources that are listed in a live cluster, as plurals by API group. RBAC cannot grant all custom
 * resources without also granting Secrets, so each one is named. Snapshots and events are not limited to these.
 */
export const customResources: Readonly<Record<string, readonly string[]>> = {
  'karpenter.sh': ['nodepools', 'nodeclaims'],
  'karpenter.k8s.aws': ['ec2nodeclasses'],
  'eks.amazonaws.com': ['nodeclasses', 'targetgroupbindings'],
  'elbv2.k8s.aws': ['targetgroupbindings'],
  'cert-manager.io': ['certificates', 'issuers', 'clusterissuers'],
  'external-secrets.io': ['externalsecrets', 'secretstores', 'clustersecretstores'],
  'bitnami.com': ['sealedsecrets'],
  'keda.sh': ['scaledobjects', 'scaledjobs'],
  'helm.toolkit.fluxcd.io': ['helmreleases'],
  'kustomize.toolkit.fluxcd.io': ['kustomizations'],
  'source.toolkit.fluxcd.io': ['gitrepositories'],
  'monitoring.coreos.com': ['prometheuses', 'alertmanagers'],
  'postgresql.cnpg.io': ['clusters'],
  'kafka.strimzi.io': ['kafkas'],
  'rabbitmq.com': ['rabbitmqclusters'],
};

/** Whether a type is a custom resource. Kinds that share a name with a supported kind are ambiguous and excluded. */
export const isCustomResourceType = (apiVersion: unknown, kind: unknown): boolean =>
  typeof apiVersion === 'string' &&
  typeof kind === 'string' &&
  isCustomGroup(getApiGroup(apiVersion)) &&
  !isKnownKind(kind);

const specFields =
  /^(?:name|kind|secretName|suspend|paused|template|spec|target|destination|limits|cpu|memory|\w{1,40}Ref)$/;
const statusFields =
  /^(?:conditions|phase|state|error|type|status|reason|message|lastTransitionTime|observedGeneration|resources|cpu|memory)$/;
const maxDepth = 4;
const maxItems = 30;
const maxTextLength = 2000;

/**
 * Reduces a custom resource to its identity, references, limits and conditions. The other fields have an unknown schema,
 * and may be large or contain credentials.
 *
 * @returns Undefined if the value is not a custom resource.
 */
export function summarizeCustomResource(value: unknown): KubeObject | undefined {
  const object = KubeObject.safeParse(value).data;
  if (object === undefined || !isCustomResourceType(object.apiVersion, object.kind)) return undefined;
  const metadata = pickFields(object.metadata, /^(?:name|namespace|uid|generation|\w+Timestamp|ownerReferences|kind)$/);
  return {
    apiVersion: object.apiVersion,
    kind: object.kind,
    metadata: metadata as KubeObject['metadata'],
    spec: pickFields(object.spec ?? {}, specFields),
    status: pickFields(object.status ?? {}, statusFields),
  };
}

function pickFields(value: unknown, names: RegExp, depth = 0): unknown {
  if (typeof value === 'string') return value.slice(0, maxTextLength);
  if (typeof value !== 'object' || value === null) return value;
  if (depth >= maxDepth) return {};
  if (Array.isArray(value)) return value.slice(0, maxItems).map((item) => pickFields(item, names, depth + 1));
  const entries = Object.entries(value).filter(([key, item]) => item !== null && names.test(key));
  return Object.fromEntries(entries.map(([key, item]) => [key, pickFields(item, names, depth + 1)]));
}
