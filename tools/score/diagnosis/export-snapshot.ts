// Usage: node tools/score/diagnosis/export-snapshot.ts NUMBER DIR
// Exports a recorded incident for `mendgate diagnose --snapshot DIR`.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { writeSnapshot } from '../../../src/adapters/snapshot/writer.ts';
import { listRequiredLogs } from '../../../src/core/diagnosis/collect/collect.ts';
import { createEvidenceRedactor } from '../../../src/core/platform/common/evidence-redactor.ts';
import { collectionSettings, incidentsFolder, listRecordedIncidents } from './dataset.ts';
import { loadIncident } from './replay.ts';

const [number = '', dir = ''] = new Command('export-snapshot.ts').argument('<number>').argument('<dir>').parse().args;
const name = listRecordedIncidents().find((folder) => folder.startsWith(number));
if (name === undefined) throw new Error(`Recorded incident ${number} not found`);
const { incident, cluster, signals } = loadIncident(incidentsFolder, name);
const { at, application: source } = incident.evidence;
await writeSnapshot(cluster, dir, {
  redactor: createEvidenceRedactor(),
  at,
  selectLogs: (listed) => listRequiredLogs({ cluster: listed, source, at, scope: {}, settings: collectionSettings }),
});
const write = (file: string, value: unknown): void =>
  writeFileSync(join(dir, file), `${JSON.stringify(value, null, 1)}\n`);
if (signals.metrics.length > 0) write('metrics.json', signals.metrics);
if (signals.calls.length > 0) write('traces.json', { edges: signals.calls });
if (signals.checks.length > 0) write('probes.json', signals.checks);
console.log(`${name}: mendgate diagnose --snapshot ${dir}`);
