import type { Change } from '../../../../contracts/changes/change.ts';
import { getSeriesNamespace, getSignalNamespace, type SignalItem } from '../../../../contracts/diagnosis/signals.ts';
import type { EvidenceClient, SignalSource } from '../../ports/evidence-sources.ts';
import { assertReadable, canRead, type ProjectAccess } from './project-access.ts';
import { limitChanges } from './project-changes.ts';

/** A signal without a namespace, such as a metric of a node, belongs to no project. */
const isVisible = (access: ProjectAccess, namespace: string | undefined): boolean =>
  namespace === undefined || canRead(access, namespace);

/** Returns a view of a source without the signals of the namespaces that a project may not read. */
export const limitSignals = (source: SignalSource, access: ProjectAccess): SignalSource => ({
  async read(signal, query) {
    assertReadable(access, query.namespace);
    const items = await source.read(signal, query);
    if (items === undefined || signal !== 'changes')
      return items?.filter((item) => isVisible(access, getSignalNamespace(item)));
    return limitChanges(items as readonly Change[], (name) => canRead(access, name)) as SignalItem<typeof signal>[];
  },
});

/** Returns a view of a shared source for a project. A source that an owner has assigned to the project has no limit. */
export function limitSource(source: EvidenceClient, access: ProjectAccess): EvidenceClient {
  if (source.isProjectSource) return source;
  const {
    read,
    searchLogs,
    queryMetrics,
    countRequests,
    readDatabase,
    readCatalog,
    queryCatalog,
    database,
    // It would name the namespaces of other projects.
    locateRequestMetrics: _,
    ...rest
  } = source;
  return {
    ...rest,
    ...(read && limitSignals({ read }, access)),
    ...(readDatabase && isVisible(access, database?.service?.namespace) && { readDatabase, database }),
    // A catalog cannot be divided, and only a Service says whose server it is.
    ...(readCatalog && queryCatalog && canRead(access, database?.service?.namespace) && { readCatalog, queryCatalog }),
    ...(searchLogs && {
      async searchLogs(search) {
        assertReadable(access, search.namespace);
        const result = await searchLogs(search);
        // A line without a namespace may be any project's. A notice that depended on what is left out would reveal matches.
        const lines = result.lines.filter(({ namespace }) => namespace && canRead(access, namespace));
        const notice =
          "Only the lines of the project's namespaces are shown. Name a namespace to get all of its lines.";
        return { ...result, lines, ...(search.namespace === undefined && { truncated: notice }) };
      },
    }),
    ...(queryMetrics && {
      async queryMetrics(query) {
        const result = await queryMetrics(query);
        return {
          ...result,
          series: result.series.filter(({ labels }) => isVisible(access, getSeriesNamespace(labels))),
        };
      },
    }),
    ...(countRequests && {
      async countRequests(query) {
        assertReadable(access, query.namespace);
        return countRequests(query);
      },
    }),
  };
}
