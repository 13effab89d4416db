import { isRecord, type Json } from '../../../../contracts/common/json.ts';
import type { SourceChange } from '../../../../contracts/gitops/source.ts';
import type { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../../shared/kubernetes/quantity.ts';
import { formatFieldPath } from '../../../../views/changes/change.ts';
import { diffOrder, diffSource, readField, withField } from '../../source-changes.ts';
import { isGenerationOf } from '../hashed-names.ts';
import { hasGeneratedName, parseObjects } from './documents.ts';
import { isRandomChange } from './random.ts';
import { cannotRender } from './tree.ts';

/** The documents of a source without and with an edit. `again` is rendered last, without it, to find what varies anyway. */
export interface Renderings {
  before: string[];
  after: string[];
  again: string[];
}

/** An object that an edit adds, removes or changes. */
export interface ChangedObject {
  /** Such as `Deployment cart`. */
  label: string;
  before: KubeObject | undefined;
  after: KubeObject | undefined;
  changes: SourceChange[];
  /** The lists whose order changes, with the names of their elements. */
  reorders: SourceChange[];
  /** The formatted paths of the fields that differ only in their random parts. They are not in `changes`. */
  unstable: string[];
}

/** Source: the defaults of the Kubernetes API, which the live object has and a source may leave out. */
const defaults: Record<string, Json> = {
  initialDelaySeconds: 0,
  timeoutSeconds: 1,
  periodSeconds: 10,
  successThreshold: 1,
  failureThreshold: 3,
  scheme: 'HTTP',
  protocol: 'TCP',
};
const optionalMaps = /^(?:resources|limits|requests|annotations|labels|nodeSelector|securityContext|affinity)$/;

/** Removes what makes no difference to the API server, and gives quantities one form. */
function normalize(value: unknown, parent = ''): unknown {
  if (Array.isArray(value)) return value.map((item) => normalize(item));
  if (!isRecord(value)) return value;
  const entries = Object.entries(value).map(([key, item]): [string, unknown] => [
    key,
    /^(?:limits|requests|hard)$/.test(parent) ? (parseQuantity(item)?.toString() ?? item) : normalize(item, key),
  ]);
  const isEmpty = ([key, item]: [string, unknown]) =>
    item === defaults[key] || ((Array.isArray(item) || optionalMaps.test(key)) && Object.keys(item ?? {}).length === 0);
  return Object.fromEntries(entries.filter((entry) => !isEmpty(entry)));
}

/** Indexes objects by their identity. Those with the same generated name are told apart by their position. */
function indexObjects(objects: readonly KubeObject[]): Map<string, KubeObject> {
  const groups = Map.groupBy(objects, ({ kind, metadata }) => `${kind} ${metadata.name} ${metadata.namespace}`);
  if (groups.values().some((group) => group.length > 1 && !group.every(hasGeneratedName)))
    throw cannotRender('an object is rendered twice');
  return new Map(
    [...groups].flatMap(([key, group]) => group.map((object, index) => [`${key} ${index}`, object] as const)),
  );
}

/**
 * Gives generated ConfigMaps that an edit has renamed their earlier names, so that only their content differs.
 *
 * @param names - The ConfigMaps whose content the plan changes. If it recreates a generation instead, it expects the new name.
 */
export function keepGeneratedNames(before: readonly string[], after: string[], names: readonly string[]): string[] {
  const listOnlyIn = (documents: readonly string[], others: readonly string[]) =>
    parseObjects(documents.filter((text) => /^kind: ConfigMap$/m.test(text) && !others.includes(text)));
  const added = listOnlyIn(after, before);
  const replaced = listOnlyIn(before, after).filter(({ metadata }) => names.includes(metadata.name));
  return replaced.reduce((documents, { kind, metadata: { name, namespace } }) => {
    const [renamed, other] = added.filter(
      (item) => item.metadata.namespace === namespace && isGenerationOf(item, { kind, name }),
    );
    return renamed && !other ? documents.map((text) => text.replaceAll(renamed.metadata.name, name)) : documents;
  }, after);
}

/** Lists the objects that differ because of the edit. Only documents whose text or number of copies differs are parsed. */
export function listDifferences(renderings: Renderings): ChangedObject[] {
  const copies = [renderings.before, renderings.after, renderings.again].map((documents) =>
    Map.groupBy(documents, (text) => text),
  );
  const isChanged = (text: string) => new Set(copies.map((groups) => groups.get(text)?.length)).size > 1;
  const parse = (documents: string[]) => indexObjects(parseObjects(documents.filter(isChanged)));
  const [old, edited, repeated] = [parse(renderings.before), parse(renderings.after), parse(renderings.again)];
  const differences = [...new Map([...old, ...edited])].map(([key, { kind, metadata }]): ChangedObject => {
    const [before, after, again] = [old, edited, repeated].map((objects) => objects.get(key));
    const label = `${kind} ${metadata.name}`;
    if (before && !again) throw cannotRender(`the name of ${label} differs in every rendering`);
    const unstable = diffSource(before, again)
      .filter((change) => isRandomChange(change.before, readField(after, change.path), change.after))
      .map(({ path }) => formatFieldPath(path));
    const changes = diffSource(before, after).filter(({ path }) => !unstable.includes(formatFieldPath(path)));
    const shuffled = diffOrder(before, again).map(({ path }) => formatFieldPath(path));
    const reorders = diffOrder(before, after).filter(({ path }) => !shuffled.includes(formatFieldPath(path)));
    return { label, before, after, changes, reorders, unstable };
  });
  return differences.filter(({ changes, reorders }) => changes.length + reorders.length > 0);
}

/** Says what an edit does to an object, without any value. */
export function describeDifference({ label, before, after, changes, reorders }: ChangedObject): string {
  if (before === undefined || after === undefined) return `${before ? 'removes' : 'adds'} ${label}`;
  return `changes ${formatFieldPath((changes[0] ?? reorders[0])?.path ?? [])} of ${label}`;
}

/** Lists the fields in which the edited object is not what the plan expects. */
export function listDeviations(
  { before, after, unstable }: ChangedObject,
  planned: readonly SourceChange[],
): SourceChange[] {
  const expected = planned.reduce<unknown>((object, { path, after: value }) => withField(object, path, value), before);
  return diffSource(normalize(expected), normalize(after)).filter(
    ({ path }) => !unstable.includes(formatFieldPath(path)),
  );
}
