import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { getCheckedLayout } from '../../../adapters/filesystem/layout.ts';
import { readTextFile } from '../../../adapters/shared/limited-file.ts';
import { systemClock } from '../../../adapters/shared/system-clock.ts';
import { openDatabase, openDatabaseReadOnly } from '../../../adapters/store/sqlite/database.ts';
import { createSqliteStore } from '../../../adapters/store/sqlite/store.ts';
import { bindBulkheads } from '../../../core/platform/access/tenancy/scoped-ports.ts';
import { createSettingsReader } from '../../../core/platform/store/settings.ts';
import { enhanceReport } from '../../../core/probes/enhance.ts';
import { generateFromCluster, generateFromCompose } from '../../../core/probes/generate.ts';
import { parseManifest } from '../../../core/probes/manifest.ts';
import { applyOverrides } from '../../../core/probes/overrides.ts';
import { type ProbeRequest, runProbes } from '../../../core/probes/run-probes.ts';
import { withBulkheads } from '../../bulkheads/ports.ts';
import { defaultTenant } from '../bootstrap.ts';
import { createIdGenerator } from '../id-generator.ts';
import { openOfflineLlm } from '../llm.ts';
import { type DiagnosisTarget, loadConfig, openTarget } from '../offline-diagnosis.ts';
import { createProbePorts } from './ports.ts';
import { iterateHistory, type ManifestSource, type SavedReport, saveReport } from './reports.ts';

/** Where a command without a server finds its settings. */
export interface SettingsLocation {
  data: string;
  defaultConfig?: string | undefined;
}

/** Returns the environment, completed by the `.env` file in a directory, as in Docker Compose. */
export function readVariables(directory: string): NodeJS.ProcessEnv {
  const file = join(directory, '.env');
  const exists = statSync(file, { throwIfNoEntry: false })?.isFile();
  return { ...(exists && parseEnv(readTextFile(file))), ...process.env };
}

/** Parses the text of a manifest file. The directories of command probes are relative to that file. */
export function parseManifestFile(file: string, text: string): ManifestSource {
  const directory = dirname(resolve(file));
  const manifest = parseManifest(text, file, readVariables(directory));
  for (const probe of manifest.services.flatMap(({ probes = [] }) => probes))
    if (probe.type === 'command') probe.directory = resolve(directory, probe.directory ?? '.');
  return { directory, manifest };
}

/** Opens the data directory's settings for reading, whether or not it exists or a server is using it. */
export function openSettings({ data, defaultConfig }: SettingsLocation) {
  const path = getCheckedLayout(data).database;
  const config = loadConfig(defaultConfig);
  const database = existsSync(path) ? openDatabaseReadOnly(path) : openDatabase(':memory:');
  return { config, settings: createSettingsReader(createSqliteStore(database), config), close: () => database.close() };
}

/**
 * Probes from this host and saves the report. With `enhanced`, it saves a second report that has the agent's results.
 *
 * @throws MendgateError `InvalidInput` if `enhanced` is set and no LLM is configured.
 */
export async function probeOffline(
  source: ManifestSource,
  options: SettingsLocation & Pick<ProbeRequest, 'onResult'> & { enhanced?: boolean; onInvestigate?(): void },
): Promise<SavedReport> {
  const { config, settings, close } = openSettings(options);
  // The data directory is only read, so the turns hold within this command.
  const turns = openDatabase(':memory:');
  let llm: ReturnType<typeof openOfflineLlm> | undefined;
  try {
    if (options.enhanced) llm = openOfflineLlm(config, process.env);
    const { prober } = createProbePorts({
      docker: true,
      variables: readVariables(source.directory),
    });
    const guarded = withBulkheads({ prober, store: createSqliteStore(turns) });
    const bound = bindBulkheads(guarded, { tenant: defaultTenant, step: 'cli' });
    const ports = { clock: systemClock, settings, prober: bound.prober };
    const ids = createIdGenerator();
    const request = { tenant: defaultTenant, manifest: source.manifest, onResult: options.onResult };
    const run = await runProbes(ports, { ...request, id: ids.next() });
    run.report = applyOverrides(run.report, iterateHistory(options.data, source));
    const base = saveReport(options.data, source, run);
    if (llm === undefined || run.report.issues.length === 0) return base;
    options.onInvestigate?.();
    return saveReport(
      options.data,
      source,
      await enhanceReport({ ...llm.ports, ...ports }, { ...request, id: ids.next() }, run),
    );
  } finally {
    llm?.close();
    turns.close();
    close();
  }
}

/** Generates a manifest from the text of a Compose file. */
export function generateComposeManifest(file: string, text: string): string {
  const directory = dirname(resolve(file));
  return generateFromCompose(text, file, basename(directory), readVariables(directory));
}

/** Generates a manifest from the Services and Ingresses of a cluster or snapshot. */
export async function generateClusterManifest(target: DiagnosisTarget, namespace: string | undefined): Promise<string> {
  const { cluster } = await openTarget(target);
  const services = await cluster.list('Service', namespace);
  // Many snapshots have no Ingresses.
  const ingresses = await cluster
    .list('Ingress', namespace)
    .catch((error) => ('snapshot' in target ? [] : Promise.reject(error)));
  return generateFromCluster(namespace ?? 'cluster', services, ingresses);
}
