import type { Container, KubeObject, PodTemplate, Service } from '../../../contracts/kubernetes/core.ts';
import { getRepository, parseImage } from '../../../shared/kubernetes/image.ts';
import { listBackendWorkloads, listSelectedWorkloads } from '../cluster/network/services.ts';
import type { LogSignal } from '../logs/signal.ts';
import { memoizeByLists } from '../state/list-cache.ts';
import type { ClusterState } from '../types.ts';
import { type DependencyEdge, getDependencyEdges } from './edges.ts';
import { splitSettingName } from './setting-addresses.ts';

/**
 * Whether a username is a short-lived Vault credential, such as `v-kubernetes-web-4rQ0yTj1…`. Its rejection suggests an
 * expired lease rather than a change in the database.
 *
 * @see The default username templates of Vault and OpenBao.
 */
export const isVaultDynamicUser = (user: string | undefined): boolean =>
  user !== undefined && /^v[-_][\w.]{1,30}[-_][\w.]{1,30}[-_][A-Za-z0-9]{6,24}(?:[-_]|$)/i.test(user);

/** Databases, caches and brokers, with their default ports and the keywords in their clients' errors. */
const products: Readonly<Record<string, { port: number; words: RegExp }>> = {
  postgresql: {
    port: 5432,
    words:
      /postgres|psql|psycopg|\bpgx?\b|\bpq:|npgsql|asyncpg|pg_hba|password authentication failed|read-only transaction|remaining connection slots|too many clients already|the database system is/i,
  },
  mysql: {
    port: 3306,
    words:
      /mysql|mariadb|\] \[(?:1040|1045|2002)\]|using password|Communications link failure|\bER_[A-Z_]{5}|\berror:? \(?(?:1040|1045|1290)\b|--(?:super-)?read-only option/i,
  },
  redis: {
    port: 6379,
    words:
      /redis|valkey|jedis|lettuce|\bREADONLY\b|\bNOAUTH\b|\bWRONGPASS\b|\bMISCONF\b|CLUSTERDOWN|max number of clients|when used memory|loading the dataset/i,
  },
  mongodb: {
    port: 27017,
    words: /mongo|not authorized on \S{1,64} to execute|NotWritablePrimary|\bnot (?:master|primary)\b/i,
  },
  kafka: { port: 9092, words: /kafka|topic|LEADER_NOT_AVAILABLE|NOT_LEADER|NotEnoughReplicas|broker/i },
  rabbitmq: { port: 5672, words: /amqp|rabbit|vhost|ACCESS_REFUSED|NOT_FOUND - no|\bkombu\b|\bpika\b|\bbunny\b/i },
  elasticsearch: { port: 9200, words: /elastic|opensearch|_exception\b|index \[/i },
  etcd: { port: 2379, words: /etcd/i },
  cassandra: { port: 9042, words: /cassandra|keyspace|scylla|cql/i },
  memcached: { port: 11211, words: /memcache/i },
  nats: { port: 4222, words: /\bnats\b|jetstream/i },
  sqlserver: { port: 1433, words: /sqlclient|mssql|sql server|Login failed for user \\?["']|requested by the login/i },
  oracle: { port: 1521, words: /\bORA-\d{5}|oracle\.jdbc/i },
  zookeeper: { port: 2181, words: /zookeeper/i },
  // S3-compatible servers have no standard port.
  s3: { port: 0, words: /\bs3\b|minio|bucket/i },
  ldap: { port: 389, words: /\bldap/i },
};

/** A well-known database, cache or broker. */
export interface DataStoreProduct {
  name: string;
  port: number;
  words: RegExp;
}
const productList: readonly DataStoreProduct[] = Object.entries(products).map(([name, product]) => ({
  name,
  ...product,
}));

/** Whether a port is the default of a well-known database, cache or broker. */
export const isDataStorePort = (number: number): boolean => productList.some(({ port }) => port === number);

/** Returns the data store products whose keywords appear in a line. */
export const detectDataStoreProducts = (line: string): readonly DataStoreProduct[] =>
  productList.filter(({ words }) => words.test(line));

const sqlClient = /SQLSTATE|\bjava\.sql\.|JDBC|sqlalchemy|django\.db|ActiveRecord::|Sequelize/;
const sqlProducts = productList.filter(({ name }) => /sql|oracle/.test(name));

/** Returns the products that an error can come from: by its first line, its stack trace, or else its client library. */
export function detectErrorProducts({
  line,
  context = '',
}: Pick<LogSignal, 'line' | 'context'>): readonly DataStoreProduct[] {
  const inLine = detectDataStoreProducts(line);
  const named = inLine.length > 0 ? inLine : detectDataStoreProducts(context);
  return named.length === 0 && sqlClient.test(line) && !/sqlite/i.test(line) ? sqlProducts : named;
}

/** Returns the products that a Service serves: by its ports, or else by the images of its workloads. */
export const detectServiceProducts = memoizeByLists((cluster, service: Service): readonly DataStoreProduct[] => {
  const ports = (service.spec.ports ?? []).flatMap(({ port, targetPort }) => [port, targetPort]);
  const byPort = productList.filter(({ port }) => ports.includes(port));
  if (byPort.length > 0) return byPort;
  const images = listSelectedWorkloads(cluster, service).map(({ template }) =>
    getImageName(template.spec.containers[0]?.image ?? ''),
  );
  // Names such as `redis-exporter` and `kafka-ui` belong to clients.
  return images.filter((name) => !/[-_]|admin|insight/.test(name)).flatMap(detectDataStoreProducts);
});

/** Returns the products that a configured address leads to. Empty if nothing identifies one. */
export function detectEdgeProducts(
  cluster: ClusterState,
  { address, name, destination }: DependencyEdge,
): DataStoreProduct[] {
  const served = destination.to === 'service' ? detectServiceProducts(cluster, destination.service) : [];
  const text = `${address.text} ${splitSettingName(name).join(' ')}`;
  return productList.filter(
    (product) => served.includes(product) || product.port === address.port || product.words.test(text),
  );
}

/** Whether a name is typical of a read replica. */
export const isReplicaName = (name: string): boolean =>
  /(?:^|[-_.])(?:ro|read|reader|readonly|read-only|replicas?|slaves?|secondary|secondaries|standby|followers?)(?:[-_.\d]|$)/i.test(
    name,
  );

const getImageName = (image: string): string => parseImage(image).baseName.toLowerCase();

const dataStoreHostname =
  /(?:^|[^a-z])(?:db|database|rds|sql|store|cache|queue|broker|mq|postgres\w{0,5}|pg|mysql|maria\w{0,3}|mongo\w{0,3}|redis|valkey|kafka|rabbit\w{0,3}|elastic\w{0,7}|pooler|\w{0,8}bouncer)(?:[^a-z]|$)/i;

/** Whether the hostname or port suggests a database, cache or broker. */
export const isDataStoreAddress = ({ host, port }: { host: string; port?: number }): boolean =>
  dataStoreHostname.test(host) || productList.some((product) => product.port === port);

/** Whether an error is about the address of a data store. Unlike a telemetry endpoint, a data store is rarely optional. */
export const isDataStoreCall = ({ host, port = -1 }: LogSignal): boolean =>
  // The registered domain names a vendor, as in `geoip.elastic.co`.
  host !== undefined && isDataStoreAddress({ host: host.split('.').slice(0, -2).join('.'), port });

/** Default ports of web servers, by image name. */
const webServerPorts: Readonly<Record<string, number>> = {
  nginx: 80,
  httpd: 80,
  caddy: 80,
  traefik: 80,
  tomcat: 8080,
  jetty: 8080,
};

/** Returns the default listen port of a well-known image, or undefined for other images. */
export function getImageDefaultPort(image: string): number | undefined {
  const name = getImageName(image);
  const [port] = [webServerPorts, products].flatMap((table) => (Object.hasOwn(table, name) ? [table[name]] : []));
  return typeof port === 'object' ? port.port : port;
}

/** Whether a pod template declares the default port of a known data store. */
export const isDataStoreTemplate = ({ spec }: PodTemplate): boolean =>
  spec.containers.some(({ ports }) =>
    ports?.some(({ containerPort }) => productList.some(({ port }) => port === containerPort)),
  );

const maxProxyHops = 3;

/**
 * Follows connection poolers and proxies to the workload that stores the data. Stops at the first workload that does
 * not depend on exactly one data store.
 */
export function findBackingDataStore(cluster: ClusterState, workload: KubeObject): KubeObject {
  let current = workload;
  for (let hop = 0; hop < maxProxyHops; hop += 1) {
    const backends = new Set(
      getDependencyEdges(cluster, current).flatMap(({ address, destination }) =>
        destination.to === 'service' &&
        (isDataStoreAddress(address) || detectServiceProducts(cluster, destination.service).length > 0)
          ? listBackendWorkloads(cluster, destination.service)
          : [],
      ),
    );
    backends.delete(current);
    const [next, ...rest] = backends;
    if (next === undefined || rest.length > 0) return current;
    current = next;
  }
  return current;
}

/** A finding needs two clients with the same error. The third allows for an idle client. */
const clientsPerDataStore = 3;

/**
 * Picks up to three clients of each data store for log collection, most used data store first. A read-only or
 * connection-exhausted database often shows only in its clients' logs.
 */
export function sampleDataStoreClients(cluster: ClusterState, workloads: readonly KubeObject[]): readonly KubeObject[] {
  const byStore = new Map<string, KubeObject[]>();
  for (const workload of workloads) {
    const stores = getDependencyEdges(cluster, workload).flatMap(({ destination, address }) =>
      destination.to === 'service' &&
      (isDataStoreAddress(address) || detectServiceProducts(cluster, destination.service).length > 0)
        ? [`${destination.service.metadata.namespace}/${destination.service.metadata.name}`]
        : [],
    );
    for (const store of new Set(stores)) byStore.set(store, [...(byStore.get(store) ?? []), workload]);
  }
  const mostUsed = [...byStore.values()].sort((a, b) => b.length - a.length);
  return [...new Set(mostUsed.flatMap((clients) => clients.slice(0, clientsPerDataStore)))];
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
