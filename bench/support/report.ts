import { cpus, totalmem } from 'node:os';
import Table from 'cli-table3';
import type { Measurement } from './measurement.ts';

/** The results of a benchmark run, as printed by `--format json`. */
export interface Report {
  schema: 'mendgate.bench/1';
  at: string;
  machine: { cpuCount: number; model: string; memoryGB: number; node: string };
  measurements: Measurement[];
  skipped: { bench: string; reason: string }[];
  /** Benchmarks that threw an error. */
  failed: { bench: string; reason: string }[];
  missed: string[];
}

/** Adds host details and the IDs of missed targets to the results. */
export function createReport(results: Pick<Report, 'measurements' | 'skipped' | 'failed'>, at: string): Report {
  const [cpu] = cpus();
  return {
    schema: 'mendgate.bench/1',
    at,
    machine: {
      cpuCount: cpus().length,
      model: cpu?.model ?? 'unknown',
      memoryGB: Math.round(totalmem() / 1e9),
      node: process.version,
    },
    ...results,
    missed: results.measurements.filter(({ target }) => target?.met === false).map(({ id }) => id),
  };
}

/** Formats a report as a table followed by notes. */
export function formatReport(report: Report): string {
  const { cpuCount, model, memoryGB, node } = report.machine;
  const table = new Table({
    head: ['', 'measurement', 'median', 'runs', 'baseline', 'ratio', 'target', 'load before'],
    style: { head: [], border: [] },
  });
  for (const { target, description, unit, value, values, baseline, ratio, load } of report.measurements)
    table.push([
      target === undefined ? '' : target.met ? 'met' : 'MISSED',
      description,
      `${formatNumber(value)} ${unit}`,
      values.length === 1 ? '1' : `${values.length}: ${values.map(formatNumber).join(' ')}`,
      baseline === undefined ? '' : `${formatNumber(baseline.value)} ${unit}\n${baseline.description}`,
      ratio === undefined ? '' : ratio.toFixed(2),
      target?.label ?? '',
      `${load.busyPercent} %, ${load.oneMinute}`,
    ]);
  const notes = report.measurements.flatMap(({ id, notes }) => notes.map((note) => `${id}: ${note}`));
  return [
    `${report.at}, ${cpuCount} CPUs (${model}), ${memoryGB} GB, Node ${node}`,
    table.toString(),
    ...notes,
    ...report.skipped.map(({ bench, reason }) => `skipped  ${bench}: ${reason}`),
    ...report.failed.map(({ bench, reason }) => `FAILED   ${bench}: ${reason}`),
    report.missed.length === 0 ? 'No targets missed.' : `Missed: ${report.missed.join(', ')}`,
  ].join('\n');
}

const formatNumber = (value: number): string => (value < 10 ? value.toFixed(1) : value.toFixed(0));
