import type { Embedder, SimilarityScale } from '../../core/platform/ports/knowledge.ts';

/** Each query is answered by its own passage and by no other. If they change, measure `defaultScale` again. */
const probes = [
  ['The volume is almost full', 'When a disk runs out of space, delete old files or expand the volume.'],
  ['Browsers warn that the site is not secure', 'Renew the TLS certificate before it expires, then reload the proxy.'],
  [
    'The container was killed for using too much RAM',
    'After an out-of-memory kill, raise the memory limit of the pod.',
  ],
  [
    'Messages are piling up in the queue',
    'If the backlog of a queue grows, add consumers or find the one that is stuck.',
  ],
  [
    'The standby database is far behind',
    'Replication lag grows when the replica cannot apply the writes of the primary.',
  ],
  ['Host names do not resolve', 'If DNS lookups fail, check the name servers and the records of the zone.'],
] as const;
/** A model with a smaller gap cannot tell the probes apart, and converting its scale would only amplify noise. */
const minGap = 0.04;

/**
 * Lets an embedder measure its similarity scale on fixed sentences, once per process. Models differ widely: some rate
 * unrelated texts near 0 and others above 0.7, so one threshold cannot suit their raw similarities.
 */
export function withScale(embedder: Embedder): Embedder {
  let scale: Promise<SimilarityScale | undefined> | undefined;
  return {
    ...embedder,
    measureScale({ timeoutSeconds }) {
      scale ??= measureScale(embedder, timeoutSeconds).catch((error) => {
        scale = undefined;
        throw error;
      });
      return scale;
    },
  };
}

async function measureScale(embedder: Embedder, timeoutSeconds: number): Promise<SimilarityScale | undefined> {
  const [queries, passages] = await Promise.all([
    embedder.embed(
      probes.map(([query]) => query),
      { purpose: 'query', timeoutSeconds },
    ),
    embedder.embed(
      probes.map(([, passage]) => passage),
      { purpose: 'passage', timeoutSeconds },
    ),
  ]);
  let [related, unrelated] = [0, 0];
  for (const [row, query] of queries.entries())
    for (const [column, passage] of passages.entries()) {
      const cosine = query.reduce((sum, value, index) => sum + value * (passage[index] ?? 0), 0);
      if (row === column) related += cosine / probes.length;
      else unrelated += cosine / (probes.length * (probes.length - 1));
    }
  return related - unrelated < minGap ? undefined : { unrelated, related };
}
