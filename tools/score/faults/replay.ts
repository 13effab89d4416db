import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadSnapshot } from '../../../src/adapters/snapshot/reader.ts';
import { signalFiles } from '../../../src/adapters/snapshot/signals.ts';
import { AlertQuery } from '../../../src/contracts/alerts/query.ts';
import { BlameReason, listBlamed } from '../../../src/contracts/changes/suspect.ts';
import { type Instant, toInstant } from '../../../src/contracts/common/time.ts';
import { extractAlertContext } from '../../../src/core/alerts/labels.ts';
import { causes } from '../../../src/core/diagnosis/causes/registry.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import { collectForAlerts } from '../../../src/core/diagnosis/on-demand.ts';
import type { ObservedAlert } from '../../../src/core/diagnosis/symptoms.ts';
import { suggestFixes, toFindingRecord } from '../../../src/core/planning/suggestions.ts';
import { loadConfig } from '../../../src/runtime/local/offline-diagnosis.ts';
import { buildOfflinePlans } from '../../../src/runtime/local/offline-plans.ts';
import { type Case, DefaultFamily } from './case.ts';
import { type FirstScreen, judgeFirstScreen, type ScreenScore, toFirstScreen } from './first-screen.ts';
import { isRightObject, judgeTrial } from './judge.ts';
import type { Manifest } from './manifests.ts';
import type { FiredAlert } from './monitoring.ts';
import { describeMiss, formatDisruptions, formatTable, summarizeDisruptions } from './report.ts';
import { listChangedResources, listWarnings } from './responders/approver.ts';
import type { Trial } from './trial.ts';
import { classifyPlan, formatResource, PlanAim } from './truth.ts';

/** What the present code makes of a trial's evidence. */
export interface Replay {
  id: string;
  family: Case['family'];
  operator: string;
  /** The cause of the first finding. */
  cause: string | undefined;
  rightObject: boolean;
  firstScreen: FirstScreen | null;
  /** Only for the family `no-change`. */
  screen: ScreenScore | undefined;
  subject: Case;
  /** The title of the first plan. */
  plan: string | undefined;
  confidence: number | undefined;
  /** What the approver of that plan would be warned of, or asked to confirm. */
  warnings: string[];
  aim: PlanAim | 'none';
  /** Why the plan's finding blames a release. */
  reason: BlameReason | undefined;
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

function readAlertContext({ object, severity, labels }: FiredAlert): ObservedAlert & Pick<FiredAlert, 'labels'> {
  if (labels) return { ...extractAlertContext(labels), labels };
  // Mendgate reads the label `service` as the name of an application.
  const kind = object.replace(/\/.*/, '').replace(/^Service$/, 'Application');
  return {
    resource: { kind, name: object.replace(/.*\//, '') },
    severity: severity === 'critical' ? 'critical' : 'medium',
  };
}

/** Lists the first alert of a trial, and the others that had fired by the time of its snapshot. */
export const listTrialAlerts = ({ observation }: Trial, at: Instant): ObservedAlert[] =>
  (observation?.alerts ?? [])
    .filter((alert, index) => index === 0 || toInstant(alert.at) <= at)
    .map((alert) => {
      const context = readAlertContext(alert);
      const query = context.resource && observation?.response.alertQueries?.[formatResource(context.resource)];
      return { ...context, query: AlertQuery.optional().parse(query), startedAt: toInstant(alert.at - alertDelayMs) };
    });

const changedKinds = [
  'Deployment',
  'StatefulSet',
  'CronJob',
  'Service',
  'Ingress',
  'ConfigMap',
  'ResourceQuota',
  'LimitRange',
] as const;

/** Reads what the incident of the first alert reads: its namespace, and those that are called from there. */
export async function collectTrial(snapshot: string, trial: Trial) {
  const { cluster, at } = await loadSnapshot(snapshot);
  const objects = (await Promise.all(changedKinds.map((kind) => cluster.list(kind)))).flat() as Manifest[];
  const namespaces = objects.map(({ metadata }) => metadata.namespace);
  // The alerting object may have been deleted.
  const findNamespace = (id: string) =>
    objects.find((object) => object.metadata.name === id.split('/')[1])?.metadata.namespace ??
    namespaces.find((name) => name?.startsWith(trial.case.application)) ??
    '';
  const namespace = findNamespace(trial.observation?.alerts[0]?.object ?? '');
  // Alerts in another namespace open another incident.
  const alerts = listTrialAlerts(trial, at).flatMap(({ resource, ...alert }) =>
    resource && findNamespace(formatResource(resource)) === namespace
      ? { labels: {}, ...alert, namespace, resource: { ...resource, namespace } }
      : [],
  );
  const record = await collectForAlerts(
    {
      cluster,
      source: 'replay',
      at,
      scope: { namespace },
      settings: config.diagnosis,
      mayFollow: (called) => namespaces.includes(called),
    },
    alerts,
  );
  return { cluster, record, alerts, objects };
}

async function planSnapshot(snapshot: string, trial: Trial, { rules }: ReplayOptions) {
  const { cluster, record, alerts, objects } = await collectTrial(snapshot, trial);
  const disabledCauses = causes.flatMap(({ id, category }) => (rules || category === 'unknown' ? [] : id));
  const { findings } = suggestFixes(diagnose(record, { alerts, disabledCauses }), record, config.guardrails);
  const records = findings.map(toFindingRecord);
  const { plans } = await buildOfflinePlans({ cluster, at: record.at, records, findings, config });
  return { finding: findings[0], plan: plans[0]?.plan, objects };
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
    const { finding, plan, objects } = await (options.history ? planSnapshot : planWithoutHistory)(
      snapshot,
      trial,
      options,
    );
    const resources = [finding?.object ?? [], plan ? listChangedResources(plan) : []].flat();
    const firstScreen = toFirstScreen(finding);
    replays.push({
      id: trial.case.id,
      family: trial.case.family,
      operator: trial.case.operator,
      cause: finding?.cause.id,
      rightObject: isRightObject(trial.case, resources.map(formatResource)),
      firstScreen,
      screen: judgeFirstScreen(trial.case, firstScreen),
      subject: trial.case,
      plan: plan?.title,
      confidence: plan?.confidence,
      warnings: plan ? listWarnings(plan) : [],
      aim: plan ? classifyPlan(trial.case, plan, objects) : 'none',
      reason: plan && finding ? listBlamed(finding.analysis)[0]?.reason : undefined,
      recorded: { plan: trial.observation?.response.plans[0]?.title, recovered },
    });
  }
  return replays;
}

/** Formats replays as Markdown. */
export function formatReplays(replays: readonly Replay[]): string {
  const formatFlag = (flag: boolean) => (flag ? 'yes' : 'no');
  const rows = replays.map(({ id, operator, rightObject, plan = '-', aim, recorded }) => [
    id,
    operator,
    formatFlag(rightObject),
    plan,
    aim,
    plan === (recorded.plan ?? '-') ? 'the same' : (recorded.plan ?? '-'),
    formatFlag(recorded.recovered),
  ]);
  const header = ['Case', 'Operator', 'Right object', 'Plan', 'Aim', 'Plan in the trial', 'Recovered in the trial'];
  const aims = [...PlanAim.options, 'none'];
  const totals = DefaultFamily.options.map((family) => [
    family,
    ...aims.map((aim) => replays.filter((replay) => replay.family === family && replay.aim === aim).length),
  ]);
  const reasons = BlameReason.options.map((reason) => {
    const blamed = replays.filter((replay) => replay.reason === reason);
    return [reason, blamed.length, blamed.filter(({ aim }) => aim === 'right').length];
  });
  const misses = replays.flatMap(({ id, screen }) =>
    describeMiss(screen) ? `- ${id}: the first screen ${describeMiss(screen)}.` : [],
  );
  const tables = [
    [header, ...rows],
    [['First plan', ...aims], ...totals],
    [['Reason to blame', 'Plans', 'Right'], ...reasons],
  ].map(formatTable);
  return [...tables, ...formatDisruptions(summarizeDisruptions(replays)), misses.join('\n')].join('\n\n').trimEnd();
}
