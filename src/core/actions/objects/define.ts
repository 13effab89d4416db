import * as z from 'zod';
import { isKnownBuiltInKind, nameKindOf } from '../../../contracts/kubernetes/any-kind.ts';
import { Kind, KubeObject } from '../../../contracts/kubernetes/core.ts';
import type { Target } from '../../../contracts/remediation/plan.ts';
import { parseQuantity } from '../../../shared/kubernetes/quantity.ts';
import { toTarget } from '../../evidence/finding.ts';
import { createListParser } from '../../evidence/state/parse.ts';
import type { ClusterState } from '../../evidence/types.ts';
import { hasPlaceholder, redactJson } from '../../platform/common/redaction.ts';
import type { Action, ActionContext, ActionDraft, ActionRefusal, Write } from '../action.ts';
import { editObject, findTarget } from '../edit.ts';

/** The name of a Kubernetes object. */
export const ObjectName = z
  .string()
  .max(253)
  .regex(/^[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?$/, 'must be a Kubernetes name');
/** A port number. */
export const PortNumber = z.int().min(1).max(65_535);
/** A port number or name. */
export const PortReference = z.union([PortNumber, z.string().regex(/^(?=.*[a-z])[a-z0-9-]{1,63}$/)]);
/** A transport protocol. */
export const TransportProtocol = z.enum(['TCP', 'UDP', 'SCTP']);
/** Labels to select pods by. Never empty, because an empty selector can match every pod. */
export const PodLabels = z
  .record(z.string().max(317), z.string().max(63))
  .refine((labels) => Object.keys(labels).length > 0, 'needs at least one label');
/** A Kubernetes quantity above zero. */
export const PositiveQuantity = z
  .string()
  .refine((text) => (parseQuantity(text) ?? 0n) > 0n, 'must be a quantity, such as 256Mi or 500m');

/** The text that approvers see for a change. */
export type ChangeSummary = Pick<ActionDraft, 'title' | 'solution'>;

interface EditDefinition<P, T> extends Pick<Action<P>, 'id' | 'title' | 'risk' | 'group' | 'params'> {
  kinds: readonly Kind[];
  reads?: readonly Kind[];
  schema: z.ZodType<T>;
  /** Set if the API server would reject the inverse patch. */
  irreversible?: boolean;
  /** Changes `draft`, a copy of the target, in place. */
  edit(draft: T, params: P, context: ActionContext): ChangeSummary | ActionRefusal;
}

/** Defines an action that patches only its target. */
export function defineObjectEdit<P, T extends KubeObject>(definition: EditDefinition<P, T>): Action<P> {
  const { kinds, reads = [], schema, edit, ...action } = definition;
  return {
    ...action,
    reads,
    rules: kinds.map((kind) => ({ kind, verbs: ['patch'] })),
    build(params, context) {
      const found = readEditableTarget(context, kinds, schema);
      if ('refused' in found) return found;
      const draft = structuredClone(found.object);
      const summary = edit(draft, params, context);
      if ('refused' in summary) return summary;
      const write = editObject(found.object, (copy) => {
        Object.assign(copy, draft);
      });
      return toDraft(summary, [{ ...write, ...(action.irreversible && { irreversible: true }) }]);
    },
  };
}

/** Finds and parses the target. Refuses an object whose controller would revert a change. */
export function readEditableTarget<T extends KubeObject>(
  { cluster, target }: ActionContext,
  kinds: readonly Kind[],
  schema: z.ZodType<T>,
): { object: T } | ActionRefusal {
  const label = `${target.kind} ${target.name}`;
  if (!kinds.some((kind) => kind === target.kind)) return { refused: `${label} is not a ${kinds.join(' or ')}` };
  const found = findTarget({ cluster, target });
  if ('refused' in found) return found;
  const [object] = createListParser(schema)([found.object]).valid;
  if (object === undefined) return { refused: `${label} is malformed` };
  const owner = object.metadata.ownerReferences?.find(
    ({ kind, controller }) => controller && !isKnownBuiltInKind(kind),
  );
  if (owner === undefined || target.kind === 'Node') return { object };
  const ownerKind = nameKindOf({ apiVersion: String(owner.apiVersion), kind: owner.kind });
  return { refused: `${label} is controlled by ${ownerKind} ${owner.name}: make the change there` };
}

/** Returns a parsed object, or undefined if it is absent, malformed or was not collected. */
export function readObject<T>(
  cluster: ClusterState,
  { kind, namespace, name }: Target,
  schema: z.ZodType<T>,
): T | undefined {
  const known = Kind.safeParse(kind).data;
  const found = known && cluster.get({ kind: known, namespace, name });
  return found?.is === 'found' ? createListParser(schema)([found.object]).valid[0] : undefined;
}

/** Drafts the writes that change something. Refuses if there are none. */
export function toDraft(summary: ChangeSummary, all: readonly Write[]): ActionDraft | ActionRefusal {
  const writes = all.filter((write) => write.verb !== 'patch' || write.changes.length > 0);
  if (writes.length === 0) return { refused: 'the change has already been made' };
  return { ...summary, writes };
}

/** Drafts the creation of an object, unless it exists. */
export function draftCreation(
  cluster: ClusterState,
  summary: ChangeSummary,
  object: KubeObject,
  irreversible?: boolean,
): ActionDraft | ActionRefusal {
  if (readObject(cluster, toTarget(object), KubeObject) !== undefined)
    return { refused: `${object.kind} ${object.metadata.name} already exists` };
  return toDraft(summary, [{ verb: 'create', object, ...(irreversible && { irreversible }) }]);
}

/** Returns one write per evicted pod. Other writes are unchanged. */
export const splitEviction = (write: Write): Write[] =>
  write.verb === 'evict' && write.pods ? write.pods.map((object) => ({ verb: 'evict', object })) : [write];

/** Formats values as `key=value,key=value`. */
export const formatPairs = (values: object): string =>
  Object.entries(values)
    .map((pair) => pair.join('='))
    .join(',');

/** Whether a value contains a credential, redacted or not. A plan must not copy such a value into the store. */
export const containsCredential = (value: unknown): boolean => hasPlaceholder(redactJson(value));
