import * as z from 'zod';
import { formatIssues } from '../../../contracts/common/errors.ts';
import { Lease, Node } from '../../../contracts/kubernetes/cluster.ts';
import {
  Deployment,
  KubeEvent,
  type KubeObject,
  Pod,
  ReplicaSet,
  Service,
  type Deployment as WorkloadObject,
} from '../../../contracts/kubernetes/core.ts';

/** An object that has no schema. */
export type UnknownRecord = Readonly<Record<string, unknown>>;

/** Returns the value as an untyped record, or an empty record if it is not an object. */
export const asRecord = (value: unknown): UnknownRecord =>
  typeof value === 'object' && value !== null ? (value as UnknownRecord) : {};

/** Returns the items of a list as untyped records, or none if the value is not a list. */
export const asRecords = (value: unknown): UnknownRecord[] => (Array.isArray(value) ? value.map(asRecord) : []);

/** Returns the strings of a list, or none if the value is not a list. */
export const asStrings = (value: unknown): string[] =>
  Array.isArray(value) ? value.filter((item) => typeof item === 'string') : [];

/** Returns the value if it is a string. */
export const asText = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

/** The objects that match a schema, and the validation error for each one that does not. */
export interface ParsedList<T> {
  valid: readonly T[];
  invalid: readonly { object: KubeObject; reason: string }[];
}

/** Kubernetes treats null as absent, and hand-written snapshots often contain it. Most of our schemas reject it. */
function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, inner]) => inner !== null)
      .map(([key, inner]) => [key, withoutNulls(inner)]),
  );
}

function parseObject<T>(schema: z.ZodType<T>, object: KubeObject): ParseResult<T> {
  const first = schema.safeParse(object);
  if (first.success) return { value: first.data };
  const second = schema.safeParse(withoutNulls(object));
  return second.success ? { value: second.data } : { reason: `unreadable: ${formatIssues(second.error)}` };
}

type ParseResult<T> = { value: T } | { reason: string };

/** Caches by object identity, because the same objects appear in many lists. */
function createObjectParser<T>(getSchema: () => z.ZodType<T>): (object: KubeObject) => ParseResult<T> {
  const cache = new WeakMap<KubeObject, ParseResult<T>>();
  return (object) => {
    const cached = cache.get(object);
    if (cached !== undefined) return cached;
    const result = parseObject(getSchema(), object);
    cache.set(object, result);
    return result;
  };
}

/** A compiled schema is three times as fast, but compiling it takes as long as parsing a few hundred objects. */
const minCompiledObjects = 500;

/**
 * Creates a parser for lists of one kind. The same input array always yields the same result object, so callers can use
 * the result as a cache key.
 */
export function createListParser<T>(schema: z.ZodType<T>): (objects: readonly KubeObject[]) => ParsedList<T> {
  const cache = new WeakMap<readonly KubeObject[], ParsedList<T>>();
  let compiled: z.ZodType<T> | undefined;
  const parse = createObjectParser(() => compiled ?? schema);
  return (objects) => {
    const cached = cache.get(objects);
    if (cached !== undefined) return cached;
    if (objects.length >= minCompiledObjects) compiled ??= z.compile(schema);
    const valid: T[] = [];
    const invalid: { object: KubeObject; reason: string }[] = [];
    for (const object of objects) {
      const result = parse(object);
      if ('value' in result) valid.push(result.value);
      else invalid.push({ object, reason: result.reason });
    }
    const parsed = { valid, invalid };
    cache.set(objects, parsed);
    return parsed;
  };
}

export const parsePods = createListParser(Pod);
export const parseReplicaSets = createListParser(ReplicaSet);
export const parseEvents = createListParser(KubeEvent);
export const parseServices = createListParser(Service);
export const parseNodes = createListParser(Node);
export const parseLeases = createListParser(Lease);
/** Parses a workload with the Deployment schema. StatefulSets and DaemonSets have the same selector and template. */
export const parseWorkload: (object: KubeObject) => ParseResult<WorkloadObject> = createObjectParser(() => Deployment);
