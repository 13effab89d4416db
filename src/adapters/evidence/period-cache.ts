import { LRUCache } from 'lru-cache';
import { type Instant, toMillis } from '../../contracts/common/time.ts';
import type { SignalItem, SignalType } from '../../contracts/diagnosis/signals.ts';
import type { EvidenceClient, EvidenceScope } from '../../core/platform/ports/evidence-sources.ts';

interface CachedRead {
  at: Instant;
  items: readonly SignalItem<SignalType>[] | undefined;
  warnings: (Error | string)[];
}

/** Measured as JSON. */
const maxBytes = 16_000_000;

/**
 * Creates a function that makes clients honor `SignalQuery.reuseSince`, because vendors charge for each read or limit
 * them. The results are in memory, so on AWS each Lambda instance reads once per period.
 */
export function createPeriodCache(): (client: EvidenceClient, scope: EvidenceScope) => EvidenceClient {
  const cache = new LRUCache<string, CachedRead>({
    maxSize: maxBytes,
    sizeCalculation: (read, key) => key.length + JSON.stringify(read).length,
  });
  return (client, { tenant, project, cluster }) => {
    const { name, read, periodSeconds } = client;
    if (read === undefined || periodSeconds === undefined) return client;
    const getPeriod = (at: Instant) => Math.floor(toMillis(at) / 1000 / periodSeconds);
    return {
      ...client,
      async read(signal, query) {
        const { at, namespace, omitNodes, reuseSince } = query;
        if (reuseSince === undefined) return read(signal, query);
        const key = JSON.stringify([tenant, project, cluster, name, signal, namespace, omitNodes]);
        let result = cache.get(key);
        if (result === undefined || result.at < reuseSince || getPeriod(result.at) !== getPeriod(at)) {
          const warnings: CachedRead['warnings'] = [];
          result = {
            at,
            warnings,
            items: await read(signal, { ...query, onIncomplete: (reason) => warnings.push(reason) }),
          };
          if (!warnings.some((reason) => reason instanceof Error)) cache.set(key, result);
        }
        for (const reason of result.warnings) query.onIncomplete?.(reason);
        // The key includes the type of signal, so the cast is safe.
        return result.items as readonly SignalItem<typeof signal>[] | undefined;
      },
    };
  };
}
