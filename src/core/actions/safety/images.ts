import type { Container, Pod } from '../../../contracts/kubernetes/core.ts';
import { getRepository, parseImage } from '../../../contracts/kubernetes/image.ts';
import { listContainers } from '../../evidence/cluster/pods/pod-state.ts';

/** Returns the numbers that an image's tag starts with, such as 16 and 2 for `postgres:16.2-alpine`. */
const getVersion = (image: string | undefined): number[] =>
  /^(?:v|pg)?(\d{1,9}(?:\.\d{1,9}){0,3})(?:[-_+]|$)/
    .exec(parseImage(image).tag ?? '')?.[1]
    ?.split('.')
    .map(Number) ?? [];

/** Whether `after` has a lower version of the same repository, comparing the first `depth` numbers. */
export function isDowngrade(before: string | undefined, after: string | undefined, depth = 4): boolean {
  if (parseImage(before).baseName !== parseImage(after).baseName) return false;
  const next = getVersion(after);
  const differences = getVersion(before).map((part, index) => (next[index] ?? part) - part);
  return (differences.slice(0, depth).find((difference) => difference !== 0) ?? 0) < 0;
}

const databases =
  /(?:^|[/-])(?:postgres(?:ql)?|postgis|timescaledb|pgvector|mysql|mariadb|percona|mongo(?:db)?|mssql\/server|cassandra|scylla|cockroach(?:db)?|couchdb|clickhouse|elasticsearch|opensearch|influxdb|neo4j|etcd|zookeeper|kafka|rabbitmq|minio)(?:-(?:server|ha|repmgr|galera|community-server|\d{1,3}))?$/;
const caches = /(?:^|\/)(?:redis|valkey|keydb)(?:-(?:stack|stack-server|cluster))?$/;

/** Says whether a container runs a well-known server that keeps data on disk. A `cache` may be meant to lose it. */
export function getStoreType({ image, command }: Container): 'database' | 'cache' | undefined {
  // The same images are used for their clients.
  if (/\b(?:psql|pg_dump|pg_isready|mysqldump|mongosh|redis-cli|sleep)\b/.test(command?.join(' ') ?? ''))
    return undefined;
  if (databases.test(getRepository(image))) return 'database';
  return caches.test(getRepository(image)) ? 'cache' : undefined;
}

/** Whether one of the pods has started a container with this image. */
export const hasRun = (pods: readonly Pod[], image: string | undefined): boolean =>
  pods
    .flatMap(listContainers)
    .some(
      ({ spec, status: { ready, state, lastState } }) =>
        spec.image === image && (ready || state?.running || state?.terminated || lastState?.terminated),
    );
