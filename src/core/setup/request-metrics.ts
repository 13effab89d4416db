// Asks a tenant's evidence sources whether they have the metrics by which a fix is verified.

import { toMendgateError } from '../../contracts/common/errors.ts';
import { shortenAround } from '../../text/excerpt.ts';
import { listStoredSources } from '../platform/access/evidence-sources/stored.ts';
import { redactText } from '../platform/common/redaction.ts';
import type { EvidenceClient } from '../platform/ports/evidence-sources.ts';
import type { Ports } from '../platform/ports/ports.ts';
import type { SourceMetrics } from './checklist.ts';

type SourcePorts = Pick<Ports, 'clock' | 'store' | 'evidence'>;

/** The whole checklist waits for the slowest source. */
const budget = { calls: 20, bytes: 8_000_000, seconds: 8 };
/** One source with request metrics completes the item, so a sample of a large fleet is enough. */
const maxClusters = 10;

/** Says of each source of these clusters that could have request metrics where it has any. It asks all at once. */
export async function listSourceMetrics(
  ports: SourcePorts,
  tenant: string,
  clusters: readonly string[],
): Promise<SourceMetrics[]> {
  const query = { at: ports.clock.now(), budget };
  const sources = await openSources(ports, tenant, clusters.slice(0, maxClusters));
  return Promise.all(
    sources.flatMap(({ name, locateRequestMetrics, countRequests }) => {
      const known = { source: name, canRunQueries: countRequests !== undefined };
      return (
        locateRequestMetrics?.(query).then(
          (locations) => ({ ...known, locations }),
          (error) => ({
            ...known,
            locations: [],
            error: shortenAround(redactText(toMendgateError(error).message), 300),
          }),
        ) ?? []
      );
    }),
  );
}

/** Opens the sources that all projects share, and those that an owner has assigned to a project. */
async function openSources({ store, evidence }: SourcePorts, tenant: string, clusters: readonly string[]) {
  const stored = await listStoredSources(store, tenant);
  const open = async (cluster: string | undefined, project?: string): Promise<EvidenceClient[]> =>
    cluster === undefined ? [] : evidence.open({ tenant, cluster, project });
  const shared = clusters.map((cluster) => open(cluster));
  const assigned = stored
    .filter(({ project }) => project !== undefined)
    .map(async (source) => {
      const cluster = clusters.find((id) => source.clusters?.includes(id) ?? true);
      return (await open(cluster, source.project)).filter(({ name }) => name === source.name);
    });
  return (await Promise.all([...shared, ...assigned])).flat();
}
