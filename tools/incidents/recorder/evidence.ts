import { createHash } from 'node:crypto';
import { toInstant, toMillis } from '../../../src/contracts/common/time.ts';
import { KubeObject } from '../../../src/contracts/kubernetes/core.ts';
import { formatObjectRef } from '../object-ref.ts';
import type { Application, Change, Scenario } from '../scenario.ts';
import type { Evidence, HealthyCluster } from '../schemas.ts';
import type { FaultedInstance } from './inject-fault.ts';
import { stripInstanceSuffix } from './instance.ts';
import { createNameNormalizer } from './normalize-names.ts';
import { applyProgressDeadline, backdateOffsetMs, createTimeMapper, rewriteTimestamps } from './timeline.ts';

/** The objects of an instance before and after fault injection. */
export interface Recording extends FaultedInstance {
  healthy: KubeObject[];
  unhealthy: KubeObject[];
}
type Script = Omit<Scenario, 'slug' | 'description' | 'answer'>;

/** Builds the contents of evidence.json by normalizing names and timestamps and diffing the two states. */
export function buildEvidence(application: Application, script: Script, recording: Recording): Evidence {
  const { healthy, unhealthy, logs } = normalizeRecording(application, script, recording);
  const before = new Map(healthy.map((object) => [formatObjectRef(object), JSON.stringify(withoutHeartbeats(object))]));
  const after = new Set(unhealthy.map(formatObjectRef));
  const modifiedRefs = new Set([...(script.overrides ?? []), ...(script.changes ?? [])].map(getTargetRef));
  return {
    application: application.name,
    at: toInstant(toMillis(application.at as Evidence['at'])),
    removed: healthy
      .map(formatObjectRef)
      .filter((object) => !after.has(object) && !volatileKinds.has(object.split(' ')[0] ?? '')),
    ...(script.refused && { refused: script.refused }),
    logs,
    ...getSignals(script),
    objects: unhealthy.filter(
      (object) =>
        modifiedRefs.has(formatObjectRef(object)) ||
        (!volatileKinds.has(object.kind) &&
          before.get(formatObjectRef(object)) !== JSON.stringify(withoutHeartbeats(object))),
    ),
  };
}

/** Builds the healthy baseline of an application from a recording of its background noise. */
export function buildHealthyCluster(application: Application, recording: Recording): HealthyCluster {
  const { unhealthy, logs } = normalizeRecording(application, application.noise, recording);
  return {
    application: application.name,
    at: toInstant(toMillis(application.at as Evidence['at'])),
    defaultLog: application.defaultLog.map((line) => `${line}\n`).join(''),
    logs,
    ...getSignals(application.noise),
    objects: unhealthy,
  };
}

const getSignals = ({ metrics, calls, checks }: Script) => ({
  ...(metrics && { metrics: [...metrics] }),
  ...(calls && { calls: [...calls] }),
  ...(checks && { checks: [...checks] }),
});

/** These kinds change constantly, so they are included only when a scenario modifies them. */
const volatileKinds: ReadonlySet<string> = new Set(['Lease', 'CronJob']);
const getTargetRef = (change: Change | { target: string }): string | undefined =>
  'target' in change ? change.target : 'create' in change ? formatObjectRef(change.create as KubeObject) : undefined;
const withoutHeartbeats = (object: KubeObject): unknown =>
  object.kind === 'Node'
    ? JSON.parse(JSON.stringify(object, (key, value) => (key === 'lastHeartbeatTime' ? undefined : value)))
    : object;

function normalizeRecording(application: Application, script: Script, recording: Recording) {
  const names = createNameNormalizer();
  names.register(recording.healthy);
  names.register(recording.unhealthy);
  const at = Date.parse(application.at);
  const time = createTimeMapper({ ...recording, at, minutes: script.minutes ?? 18 });
  const normalizeObjects = (objects: readonly KubeObject[]): KubeObject[] => {
    const all = objects
      .filter((object) => object.kind !== 'Event' || !isInstallationEvent(object, recording))
      .map((object) => JSON.parse(rewriteTimestamps(normalizeWebhookErrors(names.rewrite(object)), time)) as KubeObject)
      .map((object) => withStableEventName(applyProgressDeadline(refreshHeartbeats(object, at), at)));
    // The scheduler emits duplicate events for a pod. Keep one.
    return [...new Map(all.map((object) => [formatObjectRef(object), object])).values()].sort(compareObjects);
  };
  const unhealthy = normalizeObjects(recording.unhealthy);
  for (const { target, patch } of script.overrides ?? []) {
    const index = unhealthy.findIndex((object) => formatObjectRef(object) === target);
    const found = unhealthy[index];
    if (found === undefined) throw new Error(`Cannot apply an override: ${target} is not in the recording`);
    unhealthy[index] = applyMergePatch(found, patch) as KubeObject;
  }
  for (const object of script.objects ?? []) unhealthy.push(KubeObject.parse(object));
  const logs: Record<string, string> = {};
  for (const [ref, text] of [...recording.logs].sort())
    logs[rewriteText(ref, names.rewrite)] = rewriteText(text, names.rewrite);
  return { healthy: normalizeObjects(recording.healthy), unhealthy: unhealthy.sort(compareObjects), logs };
}

/**
 * Replaces host-dependent webhook connection errors with the error that kube-proxy causes for a Service without
 * endpoints.
 */
const normalizeWebhookErrors = (text: string): string =>
  text.replace(
    /(failed to call webhook: Post \\"https:[^"\\]+\\": )(?:[^"\\]|\\.)*/g,
    '$1dial tcp 10.96.71.12:443: connect: connection refused',
  );

/** Applies the same name replacements to plain text as to objects. */
const rewriteText = (text: string, rewrite: (object: KubeObject) => string): string =>
  JSON.parse(rewrite(text as unknown as KubeObject)) as string;

/** Whether an event dates from installation. The simulated cluster is days old, so it would have expired. */
function isInstallationEvent(event: KubeObject, { installedAt, injectedAt }: FaultedInstance): boolean {
  const { lastTimestamp, eventTime } = event as { lastTimestamp?: string; eventTime?: string };
  const when = Date.parse(lastTimestamp ?? eventTime ?? event.metadata.creationTimestamp ?? '');
  return when > installedAt - backdateOffsetMs / 2 && when < injectedAt;
}

/** Moves Node heartbeats and Lease renewals to just before the observation time. */
function refreshHeartbeats(object: KubeObject, at: number): KubeObject {
  if (object.kind !== 'Node' && object.kind !== 'Lease') return object;
  // Nodes that are not ready keep their old heartbeat.
  if (
    /"type":"Ready","status":"(?:False|Unknown)"|"status":"(?:False|Unknown)","type":"Ready"/.test(
      JSON.stringify(object),
    )
  )
    return object;
  const now = `${new Date(at - 8000).toISOString().slice(0, 19)}`;
  return JSON.parse(
    JSON.stringify(object, (key, value) =>
      key === 'lastHeartbeatTime' ? `${now}Z` : key === 'renewTime' ? `${now}.000000Z` : value,
    ),
  ) as KubeObject;
}

/** Replaces the timestamp in an event's name with a hash of its content. */
function withStableEventName(object: KubeObject): KubeObject {
  if (object.kind !== 'Event') return object;
  const {
    involvedObject = {},
    reason,
    message,
  } = object as { involvedObject?: { name?: string }; [field: string]: unknown };
  const digest = createHash('sha256')
    .update(JSON.stringify([involvedObject, reason, message]))
    .digest('hex');
  const { uid: _, ...metadata } = object.metadata;
  return { ...object, metadata: { ...metadata, name: `${involvedObject.name}.${digest.slice(0, 16)}` } };
}

const getSortKey = (object: KubeObject): string =>
  `${object.kind} ${stripInstanceSuffix(object.metadata.namespace ?? '')}/${object.metadata.name}`;
const compareObjects = (a: KubeObject, b: KubeObject): number => (getSortKey(a) < getSortKey(b) ? -1 : 1);

type Fields = { [field: string]: unknown };
const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
/** Applies a JSON Merge Patch (RFC 7386). */
function applyMergePatch(target: unknown, patch: unknown): unknown {
  if (!isFields(patch)) return patch;
  const result: Fields = isFields(target) ? { ...target } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else result[key] = applyMergePatch(result[key], value);
  }
  return result;
}
