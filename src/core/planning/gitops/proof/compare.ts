import { isRecord, type Json } from '../../../../contracts/common/json.ts';
import type { SourceChange } from '../../../../contracts/gitops/source.ts';
import { KubeObject } from '../../../../contracts/kubernetes/core.ts';
import { parseQuantity } from '../../../../contracts/kubernetes/quantity.ts';
import { parseYamlDocuments } from '../../../platform/common/parse-yaml.ts';
import { diffSource, formatFieldPath, readField, withField } from '../../source-changes.ts';
import { cannotRender } from './tree.ts';

/** The documents of a source without and with an edit. `again` is rendered last, without it, to find what varies anyway. */
export interface Renderings {
  before: string[];
  after: string[];
  again: string[];
}

/** An object that an edit adds, removes or changes. */
export interface Difference {
  /** Such as `Deployment cart`. */
  label: string;
  before: KubeObject | undefined;
  after: KubeObject | undefined;
  changes: SourceChange[];
  /** The formatted paths of the fields that differ in every rendering. They are not in `changes`. */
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

/** Whether a document is a CustomResourceDefinition, which can be too large to parse. */
export const isDefinition = (text: string): boolean => /^kind: CustomResourceDefinition/m.test(text);

/** Parses rendered documents as Kubernetes does. Those that are not objects are left out. */
export function parseObjects(documents: readonly string[]): KubeObject[] {
  return documents.flatMap((text) => {
    const [document] = parseYamlDocuments(text, { version: '1.1' }).documents;
    // Charts often print a label twice. The last value counts.
    if (document?.errors.some(({ code }) => code !== 'DUPLICATE_KEY'))
      throw cannotRender('a rendered document is too large or is not valid YAML');
    const content: Json = JSON.parse(JSON.stringify(document?.toJS() ?? null));
    const items = readField(content, ['kind']) === 'List' ? readField(content, ['items']) : [content];
    return (Array.isArray(items) ? items : []).flatMap((item) => KubeObject.safeParse(dropNulls(item)).data ?? []);
  });
}

/** In the values of a chart, null removes a default. Elsewhere it is the same as no value. */
function dropNulls(value: Json): Json {
  if (Array.isArray(value)) return value.map(dropNulls);
  if (!isRecord(value)) return value;
  const entries = Object.entries(value).filter(([, item]) => item !== null);
  return Object.fromEntries(
    entries.map(([key, item]) => [key, /^values(?:Object)?$/.test(key) ? item : dropNulls(item)]),
  );
}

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

/** Lists the objects that differ because of the edit. Only documents whose text differs are parsed. */
export function listDifferences({ before, after, again }: Renderings): Difference[] {
  const sets = [before, after, again].map((documents) => new Set(documents));
  const [old, edited, repeated] = [before, after, again].map((documents) => {
    const objects = parseObjects(documents.filter((text) => !sets.every((set) => set.has(text))));
    return Map.groupBy(objects, ({ kind, metadata }) => `${kind} ${metadata.name} ${metadata.namespace}`);
  }) as [Map<string, KubeObject[]>, Map<string, KubeObject[]>, Map<string, KubeObject[]>];
  const differences = [...new Set([...old.keys(), ...edited.keys()])].map((key): Difference => {
    const [first, second, third] = [old, edited, repeated].map((objects) => objects.get(key));
    if ([first, second].some((objects) => (objects?.length ?? 0) > 1))
      throw cannotRender('an object is rendered twice');
    const label = key.slice(0, key.lastIndexOf(' '));
    if (first && !third) throw cannotRender(`the name of ${label} differs in every rendering`);
    const unstable = diffSource(first?.[0], third?.[0]).map(({ path }) => formatFieldPath(path));
    const changes = diffSource(first?.[0], second?.[0]).filter(({ path }) => !unstable.includes(formatFieldPath(path)));
    return { label, before: first?.[0], after: second?.[0], changes, unstable };
  });
  return differences.filter(({ changes }) => changes.length > 0);
}

/** Says what an edit does to an object, without any value. */
export function describeDifference({ label, before, after, changes }: Difference): string {
  if (before === undefined || after === undefined) return `${before ? 'removes' : 'adds'} ${label}`;
  return `changes ${formatFieldPath(changes[0]?.path ?? [])} of ${label}`;
}

/** Lists the fields in which the edited object is not what the plan expects. */
export function listDeviations(
  { before, after, unstable }: Difference,
  planned: readonly SourceChange[],
): SourceChange[] {
  const expected = planned.reduce<unknown>((object, { path, after: value }) => withField(object, path, value), before);
  return diffSource(normalize(expected), normalize(after)).filter(
    ({ path }) => !unstable.includes(formatFieldPath(path)),
  );
}
