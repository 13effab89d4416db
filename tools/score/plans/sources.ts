// Counts how many plans help, by the rule that proposed them.

import { join } from 'node:path';
import { addSeconds } from '../../../src/contracts/common/time.ts';
import type { ClusterStateRecord } from '../../../src/contracts/diagnosis/cluster-state.ts';
import type { Plan } from '../../../src/contracts/remediation/plan.ts';
import { findSuspect } from '../../../src/core/diagnosis/causes/changes/suspect-change.ts';
import { getCategory, needsSymptom } from '../../../src/core/diagnosis/causes/registry.ts';
import { diagnose } from '../../../src/core/diagnosis/diagnose.ts';
import type { AnalyzedFinding } from '../../../src/core/diagnosis/result.ts';
import type { Symptoms } from '../../../src/core/diagnosis/symptoms.ts';
import { suggestFixes, toFindingRecord } from '../../../src/core/planning/suggestions.ts';
import { loadConfig } from '../../../src/runtime/local/offline-diagnosis.ts';
import { buildOfflinePlans } from '../../../src/runtime/local/offline-plans.ts';
import { collectIncident, incidentsFolder, listRecordedIncidents } from '../diagnosis/dataset.ts';
import { loadIncident } from '../diagnosis/replay.ts';
import { readJsonFolder } from '../faults/json-folder.ts';
import { isRightFix, judgeTrial } from '../faults/judge.ts';
import { collectTrial } from '../faults/replay.ts';
import { formatTable } from '../faults/report.ts';
import { listChangedResources } from '../faults/responders/approver.ts';
import { Trial } from '../faults/trial.ts';
import { classifyPlan, formatResource } from '../faults/truth.ts';
import { unrelatedErrors } from '../invariance/errors.ts';
import { harmlessReleases } from '../invariance/releases.ts';
import { planReviews } from './score.ts';

const config = loadConfig(undefined);
/** The time from the harmless releases to the first alert or, without one, to the recording. */
const releaseLeadSeconds = 180;

/** Evidence whose right plans are known. */
interface Input {
  name: string;
  record: ClusterStateRecord;
  symptoms: Symptoms;
  helps(plan: Plan): boolean;
}

/** One recommended plan for an input, or for a variant of it. */
export interface JudgedPlan {
  input: string;
  /** The harmless addition, unless the input is as it was recorded. */
  variant: string | undefined;
  source: string;
  title: string;
  helps: boolean;
}

async function* readIncidents(): AsyncGenerator<Input> {
  for (const name of listRecordedIncidents()) {
    const accepted = Object.entries(planReviews[name] ?? {}).flatMap(([titles, review]) =>
      review === true ? titles.split('; ') : [],
    );
    const record = await collectIncident(loadIncident(incidentsFolder, name));
    yield { name, record, symptoms: {}, helps: ({ title }) => accepted.includes(title) };
  }
}

async function* readTrials(folder: string): AsyncGenerator<Input> {
  for (const [name, trial] of readJsonFolder(folder, Trial)) {
    if (judgeTrial(trial).invalid) continue;
    const { record, alerts, objects } = await collectTrial(join(folder, `${name}.tar.gz`), trial);
    const helps = (plan: Plan) =>
      isRightFix(trial.case, {
        aim: classifyPlan(trial.case, plan, objects),
        action: plan.action.id === 'pod.delete' || plan.action.id === 'pod.evict' ? 'pod.restart' : plan.action.id,
        objects: listChangedResources(plan).map(formatResource),
      });
    yield { name, record, symptoms: { alerts }, helps };
  }
}

/** Names the reason for a revert, or the cause if it is inferred. All causes that the evidence states are one source. */
function nameSource({ analysis }: AnalyzedFinding, { action }: Plan, actions: AnalyzedFinding['actions']): string {
  const call = actions.find(({ id, executable }) => executable && id === action.id);
  const suspect = call && findSuspect(analysis, call);
  if (suspect !== undefined) return `A revert, for the reason ${suspect.reason}`;
  return needsSymptom(analysis) || getCategory(analysis) === 'inferred' ? analysis.analyzer : 'Any other cause';
}

async function judgePlans({ name, record, symptoms, helps }: Input, variant?: string) {
  const { findings } = suggestFixes(diagnose(record, symptoms), record, config.guardrails);
  const records = findings.map(toFindingRecord);
  const { plans } = await buildOfflinePlans({ cluster: record, at: record.at, records, findings, config });
  const judged = plans.flatMap(({ rank, plan }): JudgedPlan[] => {
    const finding = findings[rank - 1];
    const source = finding && nameSource(finding, plan, finding.actions);
    return source ? [{ input: name, variant, source, title: plan.title, helps: helps(plan) }] : [];
  });
  return { judged, findings };
}

async function judgeInput(input: Input, withVariants: boolean): Promise<JudgedPlan[]> {
  const { record, symptoms } = input;
  const { judged, findings } = await judgePlans(input);
  const failing = new Set(findings.flatMap(({ object, affected }) => [object, ...affected]).map(({ name }) => name));
  const releasedAt = addSeconds(symptoms.alerts?.[0]?.startedAt ?? record.at, -releaseLeadSeconds);
  for (const [variant, add] of withVariants ? Object.entries({ ...harmlessReleases, ...unrelatedErrors }) : [])
    judged.push(...(await judgePlans({ ...input, record: add({ record, failing, releasedAt }) }, variant)).judged);
  return judged;
}

/**
 * Judges every recommended plan for the recorded incidents and trials.
 *
 * @param options - `runs` are further folders with the results of the scorer `faults`.
 */
export async function judgeAllPlans(options: { runs: readonly string[]; variants: boolean }): Promise<JudgedPlan[]> {
  const judged: JudgedPlan[] = [];
  for (const inputs of [readIncidents(), ...[join(incidentsFolder, '../faults'), ...options.runs].map(readTrials)])
    for await (const input of inputs) judged.push(...(await judgeInput(input, options.variants)));
  return judged;
}

/** Formats the share of plans that help as a Markdown table, with one row for each source. */
export function formatSources(judged: readonly JudgedPlan[]): string {
  const count = (plans: readonly JudgedPlan[]) => `${plans.filter(({ helps }) => helps).length} of ${plans.length}`;
  const bySource = [...Map.groupBy(judged, ({ source }) => source)].sort(([a], [b]) => a.localeCompare(b));
  return formatTable([
    ['Source', 'Plans that help', 'The same in variants, which are not independent'],
    ...[...bySource, ['All', judged] as const].map(([source, plans]) => [
      source,
      count(plans.filter(({ variant }) => variant === undefined)),
      count(plans.filter(({ variant }) => variant !== undefined)),
    ]),
  ]);
}
