import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { findContainer, listEnvSecrets } from '../../../evidence/cluster/configuration/environment.ts';
import { listObservedBlockedConnections } from '../../../evidence/cluster/network-policies/blocked-connections.ts';
import { toTarget } from '../../../evidence/finding.ts';
import { listClientErrors } from '../../../evidence/graph/client-errors.ts';
import { detectErrorProducts } from '../../../evidence/graph/data-stores.ts';
import { named } from '../wording.ts';
import { defineClientCause } from './define.ts';
import { isStablyReady } from './ready-but-failing.ts';

/** The variables that client libraries read by default. Secrets are never read, so their keys are unknown. */
const addressVariables: Readonly<Record<string, string>> = {
  postgresql: 'PGHOST and PGPORT',
  mysql: 'MYSQL_HOST and MYSQL_TCP_PORT',
};

/** Detects the only client that cannot connect to a ready data store, when its address is not visible. */
export const dataStoreAddressSuspect = defineClientCause({
  id: 'address.data-store-not-reached',
  title: 'Host or port of a ready data store is probably wrong in this client',
  summary: 'cannot reach a data store that is ready, so it probably has the wrong host or port',
  describe: ({ dependency }) => ({
    title: named`The host or port for ${dependency} is probably wrong`,
    summary: named`cannot reach ${dependency} although that is ready, so it probably has the wrong host or port`,
  }),
  facts: { secrets: z.array(z.string()) },
  recommendations: ['workload.set-env'],
  kinds: ['connection-refused', 'timed-out', 'connection-lost'],
  diagnose({
    cluster,
    client,
    view,
    signal,
    dependency: {
      service,
      workloads: [server],
    },
  }) {
    if (signal.inferredFrom !== 'protocol' || service === undefined || server === undefined) return undefined;
    // These errors can also occur on an established connection, which proves that the address is right.
    if (signal.kind !== 'connection-refused' && view.problems.length === 0) return undefined;
    const isOnlyClient = listClientErrors(cluster, server).every((error) => error.client === client);
    if (!isOnlyClient || !isStablyReady(cluster, server)) return undefined;
    const secrets = listEnvSecrets(findContainer(view.template, signal.container));
    const source = secrets.length === 0 ? `the configuration of ${view.name}` : `Secret ${secrets.join(' or ')}`;
    const [variables] = detectErrorProducts(signal).flatMap(({ name }) => addressVariables[name] ?? []);
    const addresses = (service.spec.ports ?? []).map(({ port }) => `${service.metadata.name}:${port}`).join(' or ');
    const policies = listObservedBlockedConnections(cluster)
      .filter(({ caller }) => caller.workload === client)
      .flatMap((blocked) => blocked.policies);
    return {
      confidence: secrets.length === 0 ? 'weak' : 'possible',
      facts: { secrets },
      evidence: [
        { from: citeObject(server), message: 'all pods are ready' },
        ...secrets.map((name) => ({ from: citeObject(client), message: `reads variables from Secret ${name}` })),
      ],
      causedBy: [service, server, ...policies].map(toTarget),
      recommendations: [
        {
          id: 'workload.set-env',
          message: `Compare the host and port${variables ? ` (often ${variables})` : ''} in ${source} with ${addresses || service.metadata.name}`,
        },
      ],
    };
  },
});
