import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadSnapshot } from '../../src/adapters/snapshot/reader.ts';
import { signalFiles } from '../../src/adapters/snapshot/signals.ts';
import type { Json } from '../../src/contracts/common/json.ts';
import { type Instant, toInstant } from '../../src/contracts/common/time.ts';
import type { Plan } from '../../src/contracts/remediation/plan.ts';
import { applyChanges, findTarget } from '../../src/core/actions/edit.ts';
import { collectClusterState } from '../../src/core/diagnosis/collect/collect.ts';
import { diagnose } from '../../src/core/diagnosis/diagnose.ts';
import type { ObservedAlert } from '../../src/core/diagnosis/symptoms.ts';
import { getClusterState } from '../../src/core/evidence/state/cluster-state.ts';
import type { ClusterState } from '../../src/core/evidence/types.ts';
import { suggestFixes, toFindingRecord } from '../../src/core/planning/suggestions.ts';
import { loadConfig } from '../../src/runtime/local/offline-diagnosis.ts';
import { buildOfflinePlans } from '../../src/runtime/local/offline-plans.ts';
import { applications } from './applications/registry.ts';
import { type Case, isChange } from './case.ts';
import { getOriginalValue } from './change.ts';
import { isRightObject, judgeTrial } from './judge.ts';
import { getField, listFields, suffixPlaceholder } from './manifests.ts';
import { formatTable } from './report.ts';
import { formatResource, listChangedResources } from './responders/approver.ts';
import type { Trial } from './trial.ts';

/** What the present code makes of a trial's evidence. */
export interface Replay {
  id: string;
  rightObject: boolean;
  /** The title of the first plan. */
  plan: string | undefined;
  /** Whether that plan gives the faulty field its original value. Absent unless the fault is a change to a healthy application. */
  undoesFault: boolean | undefined;
  /** The title of the first plan in the trial, and whether the trial recovered. */
  recorded: { plan: string | undefined; recovered: boolean };
}

/** What a replay leaves out if it is false: the recorded changes, or the rules for specific causes. */
export interface ReplayOptions {
  history: boolean;
  rules: boolean;
}

const config = loadConfig(undefined);
/** From the start of an alert until Alertmanager sends it. */
const alertDelayMs = 3000;

/** Lists the first alert of a trial, and the others that had fired by the time of its snapshot. */
export const listTrialAlerts = ({ observation }: Trial, at: Instant): ObservedAlert[] =>
  (observation?.alerts ?? [])
    .filter((alert, index) => index === 0 || toInstant(alert.at) <= at)
    .map(({ name, object, at }) => ({
      resource: { kind: object.replace(/\/.*/, ''), name: object.replace(/.*\//, '') },
      severity: name === 'RequestsFailing' ? 'critical' : 'medium',
      startedAt: toInstant(at - alertDelayMs),
    }));

async function planSnapshot(snapshot: string, trial: Trial, { rules }: ReplayOptions) {
  const { cluster, at } = await loadSnapshot(snapshot);
  const record = await collectClusterState({ cluster, source: 'replay', at, scope: {}, settings: config.diagnosis });
  const alerts = listTrialAlerts(trial, at);
  const { findings } = suggestFixes(diagnose(record, { alerts, withoutRules: !rules }), record, config.guardrails);
  const records = findings.map(toFindingRecord);
  const { plans } = await buildOfflinePlans({ cluster, at, records, findings, config });
  return { finding: findings[0], plan: plans[0]?.plan, state: getClusterState(record) };
}

async function planWithoutHistory(archive: string, trial: Trial, options: ReplayOptions) {
  const folder = mkdtempSync(join(tmpdir(), 'mendgate-replay-'));
  try {
    execFileSync('tar', ['-xzf', archive, '-C', folder, '--strip-components=1', `--exclude=${signalFiles.changes}`]);
    return await planSnapshot(folder, trial, options);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function undoesFault({ fault, timing, application }: Case, plan: Plan | undefined, cluster: ClusterState) {
  if (fault === undefined || !isChange(fault) || timing === 'first-revision') return undefined;
  const step = plan?.steps.find(({ ref }) => formatResource(ref) === fault.object);
  if (step?.type !== 'kubernetes.patch') return step?.type === 'kubernetes.create';
  const found = findTarget({ cluster, target: step.ref });
  const patched = JSON.stringify('object' in found ? applyChanges(found.object, step.changes) : null);
  const value = getField(JSON.parse(patched.replace(/-\d{5}\b/g, `-${suffixPlaceholder}`)), fault.path);
  const original = getOriginalValue(applications.find(({ name }) => name === application)?.manifests ?? [], fault);
  // The API server adds defaults.
  const includes = (expected: Json) =>
    [{ path: [], value: expected }, ...listFields(expected)].every(
      (field) => typeof field.value === 'object' || getField(value, field.path) === field.value,
    );
  return original === undefined ? !includes(fault.value ?? null) || value === undefined : includes(original);
}

/**
 * Diagnoses and plans the saved snapshots of valid trials, for the alerts that had fired by then. No plan runs.
 *
 * @param trials - By the name of their files in `folder`.
 */
export async function replayTrials(
  folder: string,
  trials: ReadonlyMap<string, Trial>,
  options: ReplayOptions = { history: true, rules: true },
): Promise<Replay[]> {
  const replays: Replay[] = [];
  for (const [name, trial] of trials) {
    const snapshot = join(folder, `${name}.tar.gz`);
    const { invalid, recovered } = judgeTrial(trial);
    if (invalid || !existsSync(snapshot)) continue;
    const { finding, plan, state } = await (options.history ? planSnapshot : planWithoutHistory)(
      snapshot,
      trial,
      options,
    );
    const resources = [finding?.object ?? [], plan ? listChangedResources(plan) : []].flat();
    replays.push({
      id: trial.case.id,
      rightObject: isRightObject(trial.case, resources.map(formatResource)),
      plan: plan?.title,
      undoesFault: undoesFault(trial.case, plan, state),
      recorded: { plan: trial.observation?.response.plans[0]?.title, recovered },
    });
  }
  return replays;
}

/** Formats replays as Markdown. */
export function formatReplays(replays: readonly Replay[]): string {
  const formatFlag = (flag: boolean | undefined) => (flag === undefined ? '-' : flag ? 'yes' : 'no');
  const rows = replays.map(({ id, rightObject, plan = '-', undoesFault, recorded }) => [
    id,
    formatFlag(rightObject),
    plan,
    formatFlag(undoesFault),
    plan === (recorded.plan ?? '-') ? 'the same' : (recorded.plan ?? '-'),
    formatFlag(recorded.recovered),
  ]);
  const header = ['Case', 'Right object', 'Plan', 'Undoes the fault', 'Plan in the trial', 'Recovered in the trial'];
  const changes = replays.flatMap(({ undoesFault }) => undoesFault ?? []);
  return `${formatTable([header, ...rows])}\n\nThe first plan undoes ${changes.filter(Boolean).length} of ${changes.length} faulty changes.`;
}
