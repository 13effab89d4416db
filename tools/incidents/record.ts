// Records incidents by injecting faults into sample applications on a real control plane. See README.md.
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Command } from 'commander';
import { applications } from './applications/registry.ts';
import { dumpInstance } from './recorder/dump.ts';
import { type RecordingEnvironment, resetNodes, startEnvironment, stopEnvironment } from './recorder/environment.ts';
import { buildEvidence, buildHealthyCluster, type Recording } from './recorder/evidence.ts';
import { injectFault } from './recorder/inject-fault.ts';
import { installInstance, uninstallInstance } from './recorder/install.ts';
import type { Application, Scenario } from './scenario.ts';
import { listScenarios } from './scenarios/registry.ts';
import { Evidence, ExpectedDiagnosis, HealthyCluster } from './schemas.ts';

/** Writes JSON with one array element per line, which keeps diffs between recordings small. */
export function writeCompactJson(path: string, value: Record<string, unknown>): void {
  const fields = Object.entries(value)
    .filter(([, item]) => item !== undefined)
    .map(([key, item]) => `${JSON.stringify(key)}: ${formatValue(item)}`);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `{\n${fields.join(',\n')}\n}\n`);
}

function formatValue(value: unknown): string {
  if (Array.isArray(value) && value.length > 0 && typeof value[0] === 'object')
    return `[\n${value.map((item) => JSON.stringify(item)).join(',\n')}\n]`;
  return JSON.stringify(value);
}

const incidents = join(import.meta.dirname, '../../test/fixtures/incidents');

interface Options {
  healthy: boolean;
  all: boolean;
  from: number;
  concurrency: number;
}

/** Returns a scenario's existing folder name, or allocates the first free number starting at `from`. */
function getIncidentFolder(slug: string, from: number): string {
  const folders = readdirSync(incidents).filter((name) => /^\d{3}-/.test(name));
  const existing = folders.find((name) => name.slice(4) === slug);
  if (existing !== undefined) return existing;
  const numbers = new Set(folders.map((name) => Number(name.slice(0, 3))));
  let next = from;
  while (numbers.has(next)) next += 1;
  return `${String(next).padStart(3, '0')}-${slug}`;
}

async function runScenario(
  environment: RecordingEnvironment,
  script: Parameters<typeof injectFault>[1],
): Promise<Recording> {
  const installed = await installInstance(environment, script);
  const healthy = await dumpInstance(environment.admin, installed.instance.suffix);
  const recording = await injectFault(environment, script, installed);
  return { ...recording, healthy, unhealthy: await dumpInstance(environment.admin, installed.instance.suffix) };
}

async function recordHealthy(environment: RecordingEnvironment, application: Application): Promise<void> {
  const recording = await runScenario(environment, application.noise);
  const cluster = HealthyCluster.parse(buildHealthyCluster(application, recording));
  writeCompactJson(join(incidents, 'applications', `${application.name}.json`), cluster);
  await uninstallInstance(environment, recording);
  console.log(`${application.name}: ${cluster.objects.length} objects`);
}

async function recordScenario(environment: RecordingEnvironment, scenario: Scenario, from: number): Promise<void> {
  const recording = await runScenario(environment, scenario);
  const evidence = Evidence.parse(buildEvidence(environment.application, scenario, recording));
  const { forbidden = [], ...answer } = scenario.answer;
  const folder = getIncidentFolder(scenario.slug, from);
  mkdirSync(join(incidents, folder), { recursive: true });
  writeCompactJson(join(incidents, folder, 'evidence.json'), evidence);
  const expected = ExpectedDiagnosis.parse({ description: scenario.description, ...answer });
  writeFileSync(join(incidents, folder, 'answer.json'), `${JSON.stringify(expected, null, 1)}\n`);
  writeFileSync(join(incidents, folder, 'forbidden.json'), `${JSON.stringify(forbidden, null, 1)}\n`);
  await uninstallInstance(environment, recording);
  if (scenario.exclusive) await resetNodes(environment);
  console.log(`${folder}: ${evidence.objects.length} objects, ${evidence.removed.length} removed`);
}

const cli = new Command('record.ts').description('record incidents from a real control plane');
cli
  .argument('<application>', `one of ${Object.keys(applications).join(', ')}`)
  .argument('[slugs...]', 'scenarios to record (default: those not yet recorded)')
  .option('--healthy', 'also re-record the healthy cluster', false)
  .option('--all', 're-record every scenario', false)
  .option('--from <number>', 'lowest number for new incident folders', Number, 38)
  .option('--concurrency <number>', 'number of scenarios to run in parallel', Number, 3)
  .action(async (name: string, slugs: string[], options: Options) => {
    const application = applications[name];
    if (application === undefined) throw new Error(`Unknown application: ${name}`);
    const known = new Set(readdirSync(incidents).map((item) => item.slice(4)));
    const scenarios = listScenarios(name).filter(({ slug }) =>
      slugs.length > 0 ? slugs.includes(slug) : options.all || !known.has(slug),
    );
    const environment = await startEnvironment(application);
    let failed = 0;
    try {
      if (options.healthy || !existsSync(join(incidents, 'applications', `${name}.json`)))
        await recordHealthy(environment, application);
      const record = (scenario: Scenario): Promise<void> =>
        recordScenario(environment, scenario, options.from).catch((error) => {
          failed += 1;
          console.error(`${scenario.slug}: ${error instanceof Error ? error.message : error}`);
        });
      const queue = scenarios.filter((item) => !item.exclusive);
      const worker = async (): Promise<void> => {
        for (let next = queue.shift(); next !== undefined; next = queue.shift()) await record(next);
      };
      await Promise.all(Array.from({ length: options.concurrency }, worker));
      for (const scenario of scenarios.filter((item) => item.exclusive)) await record(scenario);
    } finally {
      await stopEnvironment(environment);
    }
    process.exitCode = failed > 0 ? 1 : 0;
  });
await cli.parseAsync();
