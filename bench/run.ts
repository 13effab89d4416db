// Usage: npm run bench -- [NAME …] [--format json] [--no-cluster]
// Exits with 1 if a target is missed, or 3 if a benchmark fails to run.

import { parseArgs } from 'node:util';
import { benchmarkAlertIngestion } from './alert-ingestion.ts';
import { benchmarkConcurrentPlans, benchmarkCrashRecovery } from './alert-storm.ts';
import { benchmarkEmulatorApproval, benchmarkLocalApproval } from './alert-to-approval.ts';
import { benchmarkAnalytics } from './analytics.ts';
import { benchmarkApprovals } from './approvals.ts';
import { benchmarkChangeHistory } from './change-history.ts';
import { benchmarkLargeCluster } from './diagnose-large-cluster.ts';
import { benchmarkSmallCluster } from './diagnose-small-cluster.ts';
import { benchmarkEvidenceSources } from './evidence-sources.ts';
import { benchmarkHangingCluster } from './hanging-cluster.ts';
import { benchmarkIdleMemory } from './idle-memory.ts';
import { benchmarkLogIngestion } from './knowledge-ingestion.ts';
import { benchmarkLearning, benchmarkSelection } from './learning.ts';
import { benchmarkMigration } from './migration.ts';
import { benchmarkPolicyReplay } from './policy-replay.ts';
import { benchmarkProbes } from './probes.ts';
import { benchmarkSearchLatency } from './retrieval/latency.ts';
import { benchmarkRetrievalQuality } from './retrieval/quality.ts';
import { benchmarkRunbookExecutions } from './runbook-executions.ts';
import { benchmarkStartup } from './startup.ts';
import type { Measurement } from './support/measurement.ts';
import { createReport, formatReport } from './support/report.ts';
import { benchmarkWorstCase } from './worst-case.ts';

/** The benchmarks most sensitive to earlier load run first. */
const benchmarks: Readonly<Record<string, () => Promise<readonly Measurement[]>>> = {
  ready: async () => [await benchmarkStartup()],
  memory: async () => [await benchmarkIdleMemory()],
  'evidence-sources': async () => [await benchmarkEvidenceSources()],
  alerts: benchmarkAlertIngestion,
  'small-cluster': benchmarkSmallCluster,
  'large-cluster': benchmarkLargeCluster,
  'change-history': benchmarkChangeHistory,
  approvals: benchmarkApprovals,
  'policy-replay': benchmarkPolicyReplay,
  analytics: benchmarkAnalytics,
  probes: benchmarkProbes,
  'runbook-executions': async () => [await benchmarkRunbookExecutions()],
  learning: benchmarkLearning,
  'strategy-selection': benchmarkSelection,
  'storm-plans': benchmarkConcurrentPlans,
  'hanging-cluster': benchmarkHangingCluster,
  'storm-crashes': benchmarkCrashRecovery,
  'worst-case': benchmarkWorstCase,
  migration: benchmarkMigration,
  retrieval: async () => [
    await benchmarkSearchLatency(),
    ...(await benchmarkRetrievalQuality()),
    await benchmarkLogIngestion(),
  ],
  'approval-local': benchmarkLocalApproval,
  'approval-aws': benchmarkEmulatorApproval,
};

const needCluster = [
  'small-cluster',
  'large-cluster',
  'change-history',
  'storm-plans',
  'hanging-cluster',
  'approval-local',
  'approval-aws',
];

const { values, positionals: names } = parseArgs({
  allowPositionals: true,
  options: {
    format: { type: 'string', default: 'table' },
    'no-cluster': { type: 'boolean', default: false },
  },
});
const unknown = names.find((name) => !(name in benchmarks));
if (unknown !== undefined || !['table', 'json'].includes(values.format)) {
  console.error(`Valid benchmarks: ${Object.keys(benchmarks).join(', ')}. Valid formats: table, json.`);
  process.exit(2);
}

const measurements: Measurement[] = [];
const skipped: { bench: string; reason: string }[] = [];
const failed: { bench: string; reason: string }[] = [];
const selected = Object.entries(benchmarks).filter(([name]) => names.length === 0 || names.includes(name));
for (const [name, bench] of selected) {
  if (needCluster.includes(name) && values['no-cluster']) {
    skipped.push({ bench: name, reason: 'requires a control plane, but --no-cluster is set' });
    continue;
  }
  console.error(`bench: ${name}`);
  try {
    measurements.push(...(await bench()));
  } catch (error) {
    failed.push({ bench: name, reason: error instanceof Error ? error.message : String(error) });
  }
}
const report = createReport({ measurements, skipped, failed }, new Date().toISOString());
console.log(values.format === 'json' ? JSON.stringify(report, null, 2) : formatReport(report));
if (failed.length > 0) process.exitCode = 3;
else if (report.missed.length > 0) process.exitCode = 1;
