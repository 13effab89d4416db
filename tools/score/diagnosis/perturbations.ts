// Small edits of collected evidence. They apply to every recording, whatever its format, and remove no fault.
import type {
  ClusterStateRecord,
  EvidenceQuery,
  RecordedQuery,
} from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { KubeObject, Pod } from '../../../src/contracts/kubernetes/core.ts';

/** One way to apply a perturbation. */
export interface Variant {
  name: string;
  apply(record: ClusterStateRecord): ClusterStateRecord;
}

/** For each perturbation, lists the variants that apply to a record. */
export const perturbations = {
  'unrelated-field': () => toVariants(unrelatedFields),
  'repeated-line': () => toVariants(repeatedLines),
  unreadable: ({ reads }) =>
    [...new Set(reads.map(({ query }) => getSubject(query)))].map((name) => ({ name, apply: failReads(name) })),
} satisfies Record<string, (record: ClusterStateRecord) => Variant[]>;
/** The name of a perturbation. */
export type Perturbation = keyof typeof perturbations;

type Edit = Variant['apply'];
const toVariants = (edits: Record<string, Edit>): Variant[] =>
  Object.entries(edits).map(([name, apply]) => ({ name, apply }));

const editReads =
  (edit: (read: RecordedQuery) => RecordedQuery | RecordedQuery[]): Edit =>
  (record) => ({ ...record, reads: record.reads.flatMap(edit) });

const getSubject = (query: EvidenceQuery): string =>
  'kind' in query ? query.kind : 'of' in query ? query.of : query.verb;

const failReads = (subject: string): Edit =>
  editReads(({ query, result }) => {
    const cause = query.verb === 'signals' ? 'unavailable' : 'forbidden';
    const reason = cause === 'unavailable' ? 'unavailable: timed out' : cause;
    return { query, result: getSubject(query) === subject ? { is: 'unknown', cause, reason } : result };
  });

/** @param countCopies - How often a line appears afterwards. */
const repeatLines = (countCopies: (index: number, total: number) => number): Edit =>
  editReads(({ query, result }) => {
    if (result.is !== 'text') return { query, result };
    const lines = result.text.trimEnd().split('\n');
    const repeat = <T>(items: readonly T[]) =>
      items.flatMap((item, index) => new Array<T>(countCopies(index, lines.length)).fill(item));
    const text = `${repeat(lines).join('\n')}\n`;
    return { query, result: { ...result, text, ...(result.ages && { ages: repeat(result.ages) }) } };
  });

const repeatedLines = {
  first: repeatLines((index) => (index === 0 ? 5 : 1)),
  last: repeatLines((index, total) => (index === total - 1 ? 5 : 1)),
  each: repeatLines(() => 2),
};

type Template = Pick<Pod, 'spec' | 'status'> & { metadata?: Pick<KubeObject['metadata'], 'labels' | 'annotations'> };

/** Edits every pod and pod template alike, so that no revision differs from another because of the edit. */
const editTemplates = (edit: (template: Template) => void): Edit =>
  editReads(({ query, result }) => ({
    query,
    result: JSON.parse(JSON.stringify(result), (_, value) => {
      if (Array.isArray(value?.spec?.containers)) edit(value);
      return value;
    }),
  }));

function append(object: Record<string, unknown>, field: string, item: object): void {
  object[field] = [object[field] ?? [], item].flat();
}

const addMetadata = (field: 'labels' | 'annotations'): Edit =>
  editTemplates((template) => {
    template.metadata = { ...template.metadata, [field]: { ...template.metadata?.[field], 'example.com/team': 'a' } };
  });

const addEnvFrom = editTemplates(({ spec }) => {
  for (const container of spec.containers) append(container, 'envFrom', { configMapRef: { name: 'time-zone' } });
});

/** Adds the ConfigMap that `addEnvFrom` refers to in each namespace that has a pod or a workload. */
function addConfigMaps(record: ClusterStateRecord): ClusterStateRecord {
  const objects = record.reads.flatMap(({ result }) => (result.is === 'objects' ? result.objects : []));
  const added = [...new Set(objects.flatMap(({ metadata }) => metadata.namespace ?? []))].map((namespace) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { namespace, name: 'time-zone' },
    data: { TZ: 'UTC' },
  }));
  const listed = editReads(({ query, result }) => {
    if (getSubject(query) !== 'ConfigMap' || result.is !== 'objects') return { query, result };
    const own = added.filter(({ metadata }) => (query.namespace ?? metadata.namespace) === metadata.namespace);
    return { query, result: { ...result, objects: [...result.objects, ...own] } };
  })(record);
  const fetched = added.map(
    (object): RecordedQuery => ({
      query: { verb: 'get', kind: 'ConfigMap', ...object.metadata },
      result: { is: 'object', object },
    }),
  );
  return { ...listed, reads: [...listed.reads, ...fetched] };
}

const sidecar = { name: 'log-shipper', image: 'log-shipper:1' };

/** The sidecar runs in each pod that has started a container. */
const addSidecar = editTemplates(({ spec, status }) => {
  spec.containers.push(sidecar);
  const [first] = status?.containerStatuses ?? [];
  if (first === undefined) return;
  const isRunning = status?.phase === 'Running';
  const running = { ready: true, state: { running: { startedAt: status?.startTime } } };
  status?.containerStatuses?.push({ ...(isRunning ? running : first), ...sidecar, restartCount: 0 });
});

const addSidecarLogs = editReads((read) =>
  read.query.verb === 'logs' && !read.query.previous
    ? [read, { query: { ...read.query, container: sidecar.name }, result: { is: 'text', text: 'INFO started\n' } }]
    : read,
);

const unrelatedFields: Record<string, Edit> = {
  envFrom: (record) => addConfigMaps(addEnvFrom(record)),
  env: editTemplates(({ spec }) => {
    for (const container of spec.containers) append(container, 'env', { name: 'TZ', value: 'UTC' });
  }),
  label: addMetadata('labels'),
  annotation: addMetadata('annotations'),
  volume: editTemplates(({ spec }) => {
    append(spec, 'volumes', { name: 'spare', emptyDir: {} });
    for (const container of spec.containers) append(container, 'volumeMounts', { name: 'spare', mountPath: '/spare' });
  }),
  sidecar: (record) => addSidecarLogs(addSidecar(record)),
};
