// Shows as much of an object as a model needs to suspect a setting, and to write an edit of it.
import { isRecord, mapChildren } from '../../../contracts/common/json.ts';
import { isKnownKind } from '../../../contracts/kubernetes/any-kind.ts';
import type { KubeObject } from '../../../contracts/kubernetes/core.ts';
import { truncateText } from '../../../text/text.ts';
import { isWorkloadKind } from '../../evidence/cluster/workloads/kinds.ts';
import { asRecord } from '../../evidence/state/parse.ts';
import { listFields, omitDefaults } from './render.ts';

/** What a controller or a release tool writes for itself. */
const bookkeeping =
  /^(?:deployment\.kubernetes\.io\/|argocd\.argoproj\.io\/tracking-id|meta\.helm\.sh\/|checksum\/|(?:batch\.kubernetes\.io\/)?(?:controller-uid|job-name)$)/;
/** The fields of a workload that say whether and when it runs. */
const workloadFields = ['replicas', 'paused', 'suspend', 'schedule', 'concurrencyPolicy', 'activeDeadlineSeconds'];
/** The values that nearly every pod has. */
const usualValues: Readonly<Record<string, unknown>> = {
  imagePullPolicy: 'IfNotPresent',
  restartPolicy: 'Always',
  terminationGracePeriodSeconds: 30,
  failureThreshold: 3,
  periodSeconds: 10,
  suspend: false,
};
/** A line of a list, such as that of blocked clients, can be long and must be copied exactly. */
const maxLineLength = 1000;
const contextLines = 2;

/** Lists the lines of an object's summary. Of a long file, it keeps the lines that `symptoms` mention. */
export function summarizeObject(object: KubeObject, symptoms: string, maxLength: number): string[] {
  const { kind, apiVersion: _version, metadata, status, ...content } = object;
  const annotations = omitBookkeeping(metadata.annotations);
  const notes = annotations ? listFields('metadata.annotations', annotations) : [];
  if (kind === 'ConfigMap') return [...summarizeData(content, symptoms, maxLength), ...notes];
  if (kind === 'Namespace') return [...listFields('metadata.labels', metadata.labels ?? {}), ...notes];
  if (isWorkloadKind(kind) && isKnownKind(kind)) return [...summarizeWorkload(object), ...notes];
  // In a custom resource, a field with the name of an omitted one may be the one to change.
  const fields = isKnownKind(kind) ? omitDefaults(content) : { kind, ...content };
  return [
    ...Object.entries({ ...fields, status: omitDefaults(status) }).flatMap((field) => listFields(...field)),
    ...notes,
  ];
}

function omitBookkeeping(entries: unknown): object | undefined {
  const kept = Object.entries(asRecord(entries)).filter(([key]) => !bookkeeping.test(key));
  return kept.length > 0 ? Object.fromEntries(kept) : undefined;
}

function summarizeWorkload(object: KubeObject): string[] {
  const spec = asRecord(object.spec);
  const job = asRecord(asRecord(spec.jobTemplate).spec);
  const template = object.kind === 'Pod' ? object : asRecord(job.template ?? spec.template);
  const { containers, initContainers, ...pod } = asRecord(shorten(omitDefaults(template.spec)));
  const { labels, annotations } = asRecord(template.metadata);
  const own = shorten(Object.fromEntries(workloadFields.map((name) => [name, spec[name]])));
  const podFields = { labels: omitBookkeeping(labels), annotations: omitBookkeeping(annotations), ...pod };
  return [
    ...listFields('spec', own),
    ...Object.entries({ containers, initContainers }).flatMap(([field, list]) =>
      (Array.isArray(list) ? list : [])
        .map(asRecord)
        .flatMap(({ name, ...rest }) => listFields(`${field}[${name}]`, rest)),
    ),
    ...listFields('pod', podFields),
  ].filter((line) => !line.endsWith(': {}'));
}

/** Leaves out the usual values of a pod, and writes its variables as a map. */
function shorten(value: unknown, field = ''): unknown {
  const isEmpty = isRecord(value) && Object.keys(value).length === 0;
  if (usualValues[field] === value || (isEmpty && ['resources', 'securityContext'].includes(field))) return undefined;
  if (field !== 'env' || !Array.isArray(value)) return mapChildren(value, shorten);
  return Object.fromEntries(value.map(asRecord).map(({ name, value = '', valueFrom }) => [name, valueFrom ?? value]));
}

/** Puts the keys that the symptoms mention first. The files share the room. */
function summarizeData({ data, immutable }: Record<string, unknown>, symptoms: string, maxLength: number): string[] {
  const entries = Object.entries(asRecord(data)).map(([key, value]) => ({ key, text: String(value) }));
  entries.sort((a, b) => Number(symptoms.includes(b.key)) - Number(symptoms.includes(a.key)));
  const { files = [], values = [] } = Object.groupBy(entries, ({ text }) => (text.includes('\n') ? 'files' : 'values'));
  const settings =
    values.length > 0 ? listFields('data', Object.fromEntries(values.map(({ key, text }) => [key, text]))) : [];
  let room = Math.max(maxLength / 2, maxLength - settings.join().length);
  const excerpts = new Map<object, string[]>();
  for (const [index, file] of files.toSorted((a, b) => a.text.length - b.text.length).entries()) {
    const lines = selectLines(file.text.trimEnd().split('\n'), symptoms, room / (files.length - index));
    excerpts.set(file, [`data[${file.key}]: |`, ...lines]);
    room -= measure(lines);
  }
  return [...(immutable ? ['immutable: true'] : []), ...files.flatMap((file) => excerpts.get(file) ?? []), ...settings];
}

/** Each line also costs its ID. */
const measure = (lines: readonly string[]): number => lines.reduce((sum, line) => sum + line.length + 5, 0);

const listWords = (text: string): string[] => text.toLowerCase().match(/[a-z\d][\w.-]{2,}[a-z\d]/g) ?? [];

/** Selects the lines of a file that fit: those that the symptoms mention, their neighbors, and then the settings from the top. */
function selectLines(all: readonly string[], symptoms: string, maxLength: number): string[] {
  const lines = all.map((line) => truncateText(line, maxLineLength));
  if (measure(lines) <= maxLength) return lines;
  const mentioned = new Set(listWords(symptoms));
  const words = lines.map((line) => new Set(listWords(line)));
  const uses = Map.groupBy(
    words.flatMap((set) => [...set]),
    (word) => word,
  );
  const isSetting = (index: number) => /^\s*[^\s#;]/.test(lines[index] ?? '');
  // A word that most lines have says little about any of them.
  const scores = words.map((set, index) =>
    [...set.intersection(mentioned)].reduce(
      (sum, word) => sum + (isSetting(index) ? 1 : 0.1) / (uses.get(word)?.length ?? 1),
      0,
    ),
  );
  const relevant = [...lines.keys()]
    .filter((index) => scores[index])
    .sort((a, b) => (scores[b] ?? 0) - (scores[a] ?? 0));
  const near = relevant
    .slice(0, 3)
    .flatMap((index) => Array.from({ length: 2 * contextLines + 1 }, (_, offset) => index + offset - contextLines));
  const kept = new Set<number>();
  let room = maxLength;
  for (const index of new Set([
    ...relevant.slice(0, 3),
    ...near,
    ...[...relevant, ...lines.keys()].filter(isSetting),
  ])) {
    const line = lines[index];
    // A line on its own is followed by the mark of a gap.
    const cost = line === undefined ? Number.POSITIVE_INFINITY : measure(kept.has(index - 1) ? [line] : [line, '…']);
    if (cost > room && kept.size > 0) continue;
    if (line !== undefined) kept.add(index);
    room -= cost;
  }
  return lines.flatMap((line, index) => (kept.has(index) ? line : index === 0 || kept.has(index - 1) ? '…' : []));
}
