// Says what a command needs to run a statement in a database's own container.
import type { DatabaseIdentity } from '../../../contracts/diagnosis/databases.ts';
import type { Container } from '../../../contracts/kubernetes/core.ts';
import { listEnvSources } from '../cluster/configuration/environment.ts';
import { getWorkloadView } from '../cluster/workloads/workload-view.ts';
import { listVariables } from '../settings/sources.ts';
import { asRecord } from '../state/parse.ts';
import type { ClusterState } from '../types.ts';
import { findDatabaseWorkload } from './servers.ts';

const maxPods = 3;
const maxVariables = 6;

const serverImage = /postg|timescale|pgvector|spilo|mysql|mariadb|percona/;
const helperImage = /exporter|bouncer|pool|proxy|router|backup|operator/;
/** The variables of the vendors' images and clients. */
const vendorVariable = /^(?:POSTGRES|PG|MYSQL|MARIADB)/;
const userVariable = /USER(?:NAME)?$/;
const databaseVariable = /(?:_DB|DATABASE)$/;
const passwordVariable = /(?:PASSWORD|PWD)(?:_FILE)?$/;
const plainName = /^[\w.-]{1,63}$/;

const getImageName = ({ image = '' }: Container): string => image.split('/').at(-1) ?? '';
const isServer = (container: Container): boolean =>
  serverImage.test(getImageName(container)) && !helperImage.test(getImageName(container));

/** Names the pod, container and client, and the variables of a login. It is empty unless a running pod has the server. */
export function describeClient(cluster: ClusterState, database: DatabaseIdentity): string[] {
  const workload = findDatabaseWorkload(cluster, database);
  const result = workload && getWorkloadView(cluster, workload);
  if (result?.is !== 'found') return [];
  const { namespace, template, pods } = result.view;
  const container = template.spec.containers.find(isServer);
  const names = pods.flatMap(({ metadata, status }) => (status?.phase === 'Running' ? metadata.name : []));
  if (container === undefined || names.length === 0) return [];
  const mysqlClient = getImageName(container).includes('mariadb') ? 'mariadb' : 'mysql';
  const client = database.engine === 'postgres' ? 'psql' : mysqlClient;
  const place = `pod ${names.sort().slice(0, maxPods).join(' or ')}, container ${container.name}`;
  return [`Run SQL with ${client} in ${place}, which sets ${describeLogin(cluster, namespace, container)}`];
}

/** Of a password, only the variable's name is shown. */
function describeLogin(cluster: ClusterState, namespace: string | undefined, container: Container): string {
  const variables = listVariables(container, (name) => {
    const result = cluster.get({ kind: 'ConfigMap', namespace, name });
    return result.is === 'found' ? result.object : undefined;
  }).filter(({ name }) => vendorVariable.test(name) && plainName.test(name));
  const values = new Map(variables.map(({ name, value }) => [name, value]));
  const shown = [...values].flatMap(([name, value]) => {
    if (passwordVariable.test(name)) return `$${name}`;
    if (!userVariable.test(name) && !databaseVariable.test(name)) return [];
    return value !== undefined && plainName.test(value) ? `${name}=${value}` : `$${name}`;
  });
  const hasUser = variables.some(({ name }) => userVariable.test(name));
  const importsSecret = listEnvSources(container).some((source) => asRecord(source).secretRef !== undefined);
  const rest = importsSecret ? ['the unknown keys of a Secret'] : hasUser ? [] : ['no variable for a user'];
  return [...shown.slice(0, maxVariables), ...rest].join(', ');
}
