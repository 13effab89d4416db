import type { Change, FieldDiff, FieldPath } from '../../../contracts/changes/change.ts';
import { addSeconds, type Instant, parseInstant } from '../../../contracts/common/time.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { readWrittenFields } from '../../../shared/kubernetes/field-managers.ts';
import { sanitizeLine } from '../../../text/text.ts';
import { redactText } from '../../platform/common/redaction.ts';
import type { Cluster } from '../../platform/ports/cluster.ts';
import { findResourceManager } from '../cluster/resource-manager.ts';
import { compareStrings } from '../state/cluster-state.ts';
import { asRecord } from '../state/parse.ts';

/** The differences that one field manager made. `by` and `at` are absent if `managedFields` does not show them. */
export interface Edit {
  by?: string;
  at?: Instant;
  diff: FieldDiff[];
}

/** Source: Kubernetes API, ManagedFieldsEntry v1 of meta/v1. A write to the scale subresource has no time. */
interface Manager {
  name: string;
  at: Instant | undefined;
  isScale: boolean;
  fields: unknown;
}

const autoscalers = /^kube-controller-manager$|keda|autoscal|rollouts-controller/i;
const maxManagers = 16;

/** Lists the managers of an object's desired state, latest write first. */
const listManagers = ({ metadata: { managedFields } }: KubeObject): Manager[] =>
  (Array.isArray(managedFields) ? managedFields : [])
    .map(asRecord)
    .filter(({ manager, subresource }) => typeof manager === 'string' && subresource !== 'status')
    .map(({ manager, time, subresource, fieldsV1 }) => ({
      name: redactText(sanitizeLine(String(manager).slice(0, 128))),
      at: parseInstant(time),
      isScale: subresource === 'scale',
      fields: readWrittenFields(fieldsV1),
    }))
    .sort((a, b) => compareStrings(b.at ?? '', a.at ?? ''))
    .slice(0, maxManagers);

/** Whether a field set has the field, a part of it, or an atomic value that contains it. */
function hasField(fields: unknown, [part, ...rest]: FieldPath): boolean {
  if (part === undefined) return true;
  const matches = (key: string): boolean => {
    if (typeof part === 'string') return key === `f:${part}`;
    // The API server may identify the elements of a list by other keys, as it does the ports of a Service.
    if (!key.includes(`"${part.key}":`)) return key.startsWith('k:');
    return `${key.slice(0, -1)},`.includes(`"${part.key}":${JSON.stringify(part.value)},`);
  };
  return Object.entries(asRecord(fields)).some(
    ([key, inner]) => matches(key) && (Object.keys(asRecord(inner)).length === 0 || hasField(inner, rest)),
  );
}

/**
 * Groups differences by the field manager that made them, and leaves out what an autoscaler set. A write takes over the
 * fields that it changes. A removed field has no owner, so it goes to a manager that wrote next to it since `notBefore`.
 */
export function findEdits(object: KubeObject, diff: readonly FieldDiff[], notBefore: Instant, now: Instant): Edit[] {
  const managers = listManagers(object);
  // These times have no fraction of a second.
  const isRecent = ({ at }: Manager) => at !== undefined && addSeconds(at, 1) > notBefore;
  const findManager = ({ path, after }: FieldDiff) =>
    after === undefined
      ? managers.find((manager) => isRecent(manager) && hasField(manager.fields, path.slice(0, -1)))
      : managers.find((manager) => hasField(manager.fields, path));
  return [...Map.groupBy(diff, findManager)].flatMap(([manager, fields]): Edit[] => {
    if (manager === undefined) return [{ diff: fields }];
    if (manager.isScale && autoscalers.test(manager.name)) return [];
    // An owner that has not written since then is not the author: the value was defaulted, or a part of it was removed.
    if (manager.at !== undefined && !isRecent(manager)) return [{ diff: fields }];
    const at = manager.at && [notBefore, manager.at, now].sort()[1];
    return [{ by: manager.name, ...(at && { at }), diff: fields }];
  });
}

/** Returns the field manager that created an object, unless it has written again since. */
export const findCreator = (object: KubeObject, createdAt: Instant): string | undefined =>
  listManagers(object).findLast(({ at }) => at !== undefined && at <= addSeconds(createdAt, 1))?.name;

/** Whether a field manager is Argo CD or Flux, which apply a change some time after it was pushed. */
export const isGitOpsManager = (name = ''): boolean =>
  /^(?:argocd-.*|helm-controller|kustomize-controller)$/.test(name);

/**
 * Names the Argo CD or Flux revision that is being applied, if `by` is such a tool. Helm keeps its revisions in Secrets,
 * so only its release and chart are known.
 */
export async function findRevision(
  cluster: Pick<Cluster, 'findGitOpsObjects'>,
  object: KubeObject,
  by: string | undefined,
): Promise<Pick<Change, 'revision' | 'commit'>> {
  const manager = by === 'helm' || isGitOpsManager(by) ? findResourceManager(object) : undefined;
  if (manager === undefined) return {};
  const { definedBy: ref } = manager;
  // Without the revision, the change is still worth recording.
  const found = ref && (await cluster.findGitOpsObjects?.(ref.kind, ref.name).catch(() => []));
  const sources = found?.filter(({ metadata }) => (ref?.namespace ?? metadata.namespace) === metadata.namespace);
  const status = asRecord(sources?.length === 1 && sources[0]?.status);
  const { syncResult, operation } = asRecord(status.operationState);
  // A sync that is still running may have no result yet.
  const revision =
    asRecord(syncResult).revision ?? asRecord(asRecord(operation).sync).revision ?? status.lastAttemptedRevision;
  const chart = object.metadata.labels?.['helm.sh/chart'];
  const detail = typeof revision === 'string' ? `, revision ${revision}` : chart ? `, chart ${chart}` : '';
  // Flux writes `main@sha1:COMMIT`, and Argo CD only the commit.
  const commit = /(?:^|sha1:|\/)([\da-f]{40})$/.exec(String(revision))?.[1];
  return { revision: redactText(sanitizeLine(`${manager.name}${detail}`)).slice(0, 300), ...(commit && { commit }) };
}
