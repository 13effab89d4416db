import type { Instant } from '../../../contracts/common/time.ts';
import type { ClusterStateRecord, QueryResult } from '../../../contracts/diagnosis/cluster-state.ts';
import type { ClusterState } from '../types.ts';

/**
 * Memoizes a function across all cluster states that share the same list results. Each collection round creates a new
 * state, so caching per state would repeat the work.
 *
 * @param compute - Must depend only on lists, not on logs or signals.
 */
export const memoizeByLists = <V, K = void>(compute: Lookup<K, V>): Lookup<K, V> =>
  memoize(compute, (cluster) => cluster.listCacheKey);

/** Memoizes a function for one cluster state. It may depend on logs and signals. */
export const memoizeByState = <V, K = void>(compute: Lookup<K, V>): Lookup<K, V> =>
  memoize(compute, (cluster) => cluster);

type Lookup<K, V> = (cluster: ClusterState, key: K) => V;

function memoize<K, V>(compute: Lookup<K, V>, getOwner: (cluster: ClusterState) => object): Lookup<K, V> {
  const cache = new WeakMap<object, Map<K, V>>();
  return (cluster, key) => {
    let results = cache.get(getOwner(cluster));
    if (results === undefined) {
      results = new Map();
      cache.set(getOwner(cluster), results);
    }
    if (!results.has(key)) results.set(key, compute(cluster, key));
    return results.get(key) as V;
  };
}

interface TrieNode {
  next: WeakMap<QueryResult, TrieNode>;
  keysByTime: Map<Instant, object>;
}
const createTrieNode = (): TrieNode => ({ next: new WeakMap(), keysByTime: new Map() });
const trieRoot = createTrieNode();

/** Returns the same object for all records with the same time and list results, regardless of their other queries. */
export function getListCacheKey({ at, reads }: Pick<ClusterStateRecord, 'at' | 'reads'>): object {
  let node = trieRoot;
  for (const { query, result } of reads) {
    if (query.verb !== 'list' && query.verb !== 'custom-resources') continue;
    const next = node.next.get(result) ?? createTrieNode();
    node.next.set(result, next);
    node = next;
  }
  if (node === trieRoot) return {};
  const key = node.keysByTime.get(at) ?? {};
  node.keysByTime.set(at, key);
  return key;
}

/** Memoizes a function of one object for as long as that object exists. Collected objects and lists never change. */
export function memoizeByObject<K extends object, V extends object>(compute: (key: K) => V): (key: K) => V {
  const cache = new WeakMap<K, V>();
  return (key) => {
    let value = cache.get(key);
    if (value === undefined) {
      value = compute(key);
      cache.set(key, value);
    }
    return value;
  };
}
