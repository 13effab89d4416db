// Gives an application's database a monitoring user, as docs/guides/evidence-sources.md describes.
import { setInterval } from 'node:timers/promises';
import type { Application } from './applications/application.ts';
import { runMariaDbSql, runSql } from './applications/hazards.ts';
import type { Change } from './change.ts';
import { startDisruption } from './disruptions.ts';
import type { Installation } from './installation.ts';
import { getField, getId } from './manifests.ts';
import type { MendgateServer } from './responders/mendgate-server.ts';

const password = 'linen-beacon-35';
const createUser = {
  postgres: runSql(`CREATE ROLE mendgate LOGIN PASSWORD '${password}'`, 'GRANT pg_read_all_stats TO mendgate'),
  mysql: runMariaDbSql(`GRANT PROCESS ON *.* TO mendgate IDENTIFIED BY '${password}'`),
};

/** Lists the changes to the first release with which the server accepts the user. */
export function listAccessChanges({ manifests }: Application): Change[] {
  const path = ['data', 'pg_hba.conf'];
  return manifests.flatMap((manifest) => {
    const rules = getField(manifest, path);
    const value = `${rules}host postgres mendgate 10.0.0.0/8 scram-sha-256\n`;
    return rules ? { object: getId(manifest), path, value, summary: 'accept the monitoring user' } : [];
  });
}

/** Creates the user, and keeps the database connected as an evidence source until the installation ends. */
export async function connectDatabase(
  { api, setDatabase }: Pick<MendgateServer, 'api' | 'setDatabase'>,
  installation: Installation,
): Promise<void> {
  const { application, cluster, namespaces, cleanups } = installation;
  if (application.database === undefined) return;
  const { type, name } = application.database;
  const [source = ''] = namespaces;
  await startDisruption(installation, {
    type: 'exec',
    object: `StatefulSet/${name}`,
    command: createUser[type],
    summary: '',
  });

  let connected: string | undefined;
  // Mendgate does not use the cluster's DNS here, and the address behind a headless Service changes with its pod.
  async function updateSource(): Promise<void> {
    const address = cluster.list('Service', namespaces).find(({ metadata }) => metadata?.name === name)
      ?.spec?.clusterIP;
    const pod = installation.listPods().find(({ metadata }) => metadata?.name === `${name}-0`);
    const host = address === 'None' ? pod?.status?.podIP : address;
    if (host === undefined || host === connected) return;
    const config = { type, host, service: `${source}/${name}`, tls: 'disable' };
    await setDatabase(source, { config, credential: `mendgate:${password}` });
    connected = host;
  }
  await updateSource();
  const stop = new AbortController();
  const updating = (async () => {
    for await (const _ of setInterval(2000)) {
      if (stop.signal.aborted) return;
      await updateSource().catch(() => undefined);
    }
  })();
  cleanups.defer(async () => {
    stop.abort();
    await updating;
    await setDatabase(source);
  });
  const test = await api.call('test-evidence-source', { params: { source } });
  if (!test.ok) throw new Error(`Mendgate cannot read the database: ${JSON.stringify(test)}`);
}
