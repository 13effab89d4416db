import { describe, expect, test } from 'vitest';
import { applications } from '../../../../tools/incidents/applications/registry.ts';
import { formatTarget, isExactMatch, listHeldOutIncidents } from '../../../../tools/incidents/dataset.ts';
import { canRunLive, diagnoseInstance } from '../../../../tools/incidents/diagnose-live.ts';
import {
  type RecordingEnvironment,
  resetNodes,
  startEnvironment,
  stopEnvironment,
} from '../../../../tools/incidents/recorder/environment.ts';
import { injectFault } from '../../../../tools/incidents/recorder/inject-fault.ts';
import { installInstance, uninstallInstance } from '../../../../tools/incidents/recorder/install.ts';
import type { Scenario } from '../../../../tools/incidents/scenario.ts';
import { listScenarios } from '../../../../tools/incidents/scenarios/registry.ts';

/**
 * Injects the incident scenarios into application instances on a real control plane and diagnoses them. Scenarios that
 * modify nodes run last, one at a time. Held-out scenarios are excluded because failures print the expected result.
 */
const concurrency = 4;
const heldOut = new Set([...listHeldOutIncidents()].map((name) => name.replace(/^\d+-/, '')));
const testApplications = Object.values(applications).filter(({ name }) =>
  listScenarios(name).some((entry) => !heldOut.has(entry.slug)),
);
/**
 * Selects one scenario per failure mode, plus one healthy instance per application. With `BREAKAGES=kinds` (as in CI),
 * selects one per resource kind instead. That covers evidence collection, and the recorded incidents cover the causes.
 */
const getCoverageKey = ({ object, modes }: Scenario['answer']['findings'][number]): string =>
  process.env.BREAKAGES === 'kinds' ? (object.split(' ')[0] ?? '') : `row ${modes[0]}`;
const selected = (() => {
  const covered = new Set<string>();
  return new Map(
    testApplications.map(({ name }) => {
      let healthyCount = 0;
      const scenarios = listScenarios(name).filter((entry) => {
        const { findings } = entry.answer;
        if (!canRunLive(entry) || heldOut.has(entry.slug)) return false;
        if (findings.length === 0) return healthyCount++ === 0;
        const addsCoverage = findings.some((finding) => !covered.has(getCoverageKey(finding)));
        for (const finding of findings) covered.add(getCoverageKey(finding));
        return addsCoverage;
      });
      return [name, scenarios] as const;
    }),
  );
})();
const attempted = new Set([...selected.values()].flat().flatMap(({ answer }) => answer.findings.map(getCoverageKey)));
const detected = new Set<string>();
const missed: string[] = [];
let healthyRuns = 0;
const falsePositives: string[] = [];

/** Installs instances serially. They share nodes, so concurrent installs could deadlock on capacity. */
function createSerialInstaller(lab: RecordingEnvironment): (scenario: Scenario) => ReturnType<typeof installInstance> {
  let previous: Promise<unknown> = Promise.resolve();
  return (scenario) => {
    const instance = previous.then(() => installInstance(lab, scenario));
    previous = instance.catch(() => undefined);
    return instance;
  };
}

async function runScenario(
  lab: RecordingEnvironment,
  scenario: Scenario,
  install: ReturnType<typeof createSerialInstaller>,
): Promise<void> {
  const broken = await injectFault(lab, scenario, await install(scenario));
  const expected = scenario.answer.findings;
  let { findings } = await diagnoseInstance(lab, scenario, broken);
  // Host load can cause transient findings, so check a healthy instance twice.
  if (expected.length === 0 && findings.length > 0) findings = (await diagnoseInstance(lab, scenario, broken)).findings;
  await uninstallInstance(lab, broken);
  const summary =
    findings
      .map(({ cause, object, evidence }) => `${cause.id} of ${formatTarget(object)} (${evidence[0]?.message})`)
      .join(', ') || 'nothing';
  if (expected.length === 0) {
    healthyRuns += 1;
    if (findings.length > 0) falsePositives.push(`${scenario.slug}: ${summary}`);
  }
  for (const finding of expected)
    if (findings.slice(0, expected.length).some((entry) => isExactMatch(entry, finding)))
      detected.add(getCoverageKey(finding));
    else missed.push(`${scenario.slug}: ${finding.object}, row ${finding.modes.join(' or ')}; found: ${summary}`);
}

/** Start the applications with the most exclusive scenarios first, because they take longest. */
const countExclusive = ({ name }: { name: string }) =>
  (selected.get(name) ?? []).filter((entry) => entry.exclusive).length;
const longestFirst = testApplications.toSorted((a, b) => countExclusive(b) - countExclusive(a));

describe('fault injection on a real control plane', () => {
  test.concurrent.for(longestFirst)('$name', { timeout: 600_000 }, async (application) => {
    const lab = await startEnvironment(application);
    try {
      const scenarios = selected.get(application.name) ?? [];
      const install = createSerialInstaller(lab);
      const concurrent = scenarios.filter((entry) => !entry.exclusive);
      const worker = async (): Promise<void> => {
        for (let next = concurrent.shift(); next !== undefined; next = concurrent.shift())
          await runScenario(lab, next, install);
      };
      await Promise.all(Array.from({ length: concurrency }, worker));
      for (const scenario of scenarios.filter((entry) => entry.exclusive)) {
        await runScenario(lab, scenario, install);
        await resetNodes(lab);
      }
    } finally {
      await stopEnvironment(lab);
    }
  });

  test('identifies the resource and cause in at least 90% of cases', () => {
    console.info(`${detected.size} of ${attempted.size} detected; missed: ${missed.join('\n') || 'none'}`);
    expect(attempted.size).toBeGreaterThanOrEqual(process.env.BREAKAGES === 'kinds' ? 10 : 40);
    expect(detected.size, missed.join('\n')).toBeGreaterThanOrEqual(0.9 * attempted.size);
  });

  test('reports no findings for healthy instances', () => {
    expect(healthyRuns).toBeGreaterThan(0);
    expect(falsePositives).toEqual([]);
  });
});
