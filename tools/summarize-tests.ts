// Usage: node tools/summarize-tests.ts DIR
// Summarizes a run of .ci/run, and exits with code 1 if anything failed. DIR has the file `stages`, with lines of
// "NAME EXIT_CODE SECONDS", and a Vitest report NAME.json for each stage that ran tests. The line of a skipped stage
// ends with the reason.
import { existsSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';

interface Report {
  readonly numPassedTests: number;
  readonly testResults: readonly File[];
}
interface File {
  readonly name: string;
  readonly status: string;
  /** The error, if the file failed to load. */
  readonly message?: string;
  readonly assertionResults: readonly Test[];
}
interface Test {
  readonly fullName: string;
  readonly status: string;
  /** One message per failed attempt, even if a retry passed. */
  readonly failureMessages?: readonly string[] | null;
}

/** The results of one stage. */
export interface TestSummary {
  readonly passed: number;
  /** One line per failure, with its error message. */
  readonly failures: readonly string[];
  /** One line per test that passed only on retry. */
  readonly flaky: readonly string[];
}

/** A finished stage. */
interface Stage {
  readonly name: string;
  readonly code: number;
  /** Vitest's JSON report, if the stage wrote one. */
  readonly report?: string | undefined;
}

/**
 * Counts the tests of a stage. Each of these is one failure: an invalid or empty report, a file that failed to load or
 * in a hook, and an exit code that no other failure explains.
 */
export function summarizeStage({ name, code, report: text }: Stage): TestSummary {
  const report = parseReport(text);
  const summary = { passed: report?.numPassedTests ?? 0, failures: [] as string[], flaky: [] as string[] };
  for (const file of report?.testResults ?? []) {
    const path = relative(process.cwd(), file.name);
    if (file.status === 'failed' && !file.assertionResults.some(({ status }) => status === 'failed')) {
      summary.failures.push(`${path}: ${summarizeError(file.message || 'a hook failed')}`);
    }
    for (const { fullName, status, failureMessages } of file.assertionResults) {
      const reason = failureMessages?.[0];
      if (status === 'failed') summary.failures.push(`${path} > ${fullName}: ${summarizeError(reason)}`);
      if (status === 'passed' && reason !== undefined)
        summary.flaky.push(`${path} > ${fullName}: ${summarizeError(reason)}`);
    }
  }
  if (summary.failures.length > 0) return summary;
  if (code !== 0) summary.failures.push(`stage ${name} exited with code ${code}`);
  else if (text !== undefined && summary.passed === 0) summary.failures.push(`stage ${name} ran no tests`);
  return summary;
}

/** Returns an error message on one line, without the stack trace. */
const summarizeError = (message = 'no error message'): string =>
  (message.split(/\n\s+at /)[0] ?? '').replaceAll(/\s+/g, ' ').slice(0, 600);

function parseReport(text: string | undefined): Report | undefined {
  try {
    const report = JSON.parse(text ?? '') as Report;
    return Array.isArray(report.testResults) ? report : undefined;
  } catch {
    return undefined;
  }
}

function printSkippedStage(name: string, reason: string): void {
  console.log(`${name.padEnd(18)}skipped, because ${reason}`);
  // A job that has started cannot end as skipped, so GitHub shows a warning on the page of the run instead.
  if (process.env.GITHUB_ACTIONS) console.log(`::warning::The stage ${name} was skipped, because ${reason}.`);
}

if (import.meta.main) {
  const directory = process.argv[2] ?? '.';
  const summaries: TestSummary[] = [];
  for (const line of readFileSync(join(directory, 'stages'), 'utf8').trim().split('\n')) {
    const [name = '', code, seconds = '', ...skipReason] = line.split(' ');
    if (skipReason.length > 0) {
      printSkippedStage(name, skipReason.join(' '));
      continue;
    }
    const path = join(directory, `${name}.json`);
    const report = existsSync(path) ? readFileSync(path, 'utf8') : undefined;
    const summary = summarizeStage({ name, code: Number(code), report });
    const tests = report === undefined ? '' : `  tests: ${summary.passed}`;
    console.log(`${name.padEnd(18)}${seconds.padStart(5)} s${summary.failures.length > 0 ? '  FAILED' : tests}`);
    summaries.push(summary);
  }
  const failures = summaries.flatMap((summary) => summary.failures);
  for (const line of summaries.flatMap(({ flaky }) => flaky)) console.log(`flaky (passed on retry): ${line}`);
  for (const line of failures) console.log(`failed: ${line}`);
  console.log(`${summaries.reduce((sum, { passed }) => sum + passed, 0)} passed, ${failures.length} failed`);
  if (failures.length > 0) process.exitCode = 1;
}
