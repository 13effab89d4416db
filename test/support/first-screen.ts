import type { ClusterStateRecord } from '../../src/contracts/diagnosis/cluster-state.ts';
import type { Incident } from '../../src/contracts/incidents/incident.ts';
import { diagnose } from '../../src/core/diagnosis/diagnose.ts';
import { toDiagnosis } from '../../src/core/diagnosis/result.ts';
import type { Symptoms } from '../../src/core/diagnosis/symptoms.ts';
import type { OverviewFacts } from '../../src/core/incidents/overview/facts.ts';
import { buildOverview } from '../../src/core/incidents/overview/overview.ts';
import { suggestFixes, toFindingRecord } from '../../src/core/planning/suggestions.ts';
import { applyDiagnosis } from '../../src/core/steps/diagnose-incident.ts';
import { loadConfig } from '../../src/runtime/local/offline-diagnosis.ts';
import { listProgressSections } from '../../src/views/incidents/overview.ts';

const { guardrails } = loadConfig(undefined);

/**
 * Diagnoses some evidence, and returns what a user who takes over the incident would see first.
 *
 * @returns `text` has one `Label: line` for each line of the overview. `fixes` has the first recommended fix of each
 * finding, as `action.id: title`.
 */
export function showFirstScreen(record: ClusterStateRecord, symptoms: Symptoms) {
  const result = suggestFixes(diagnose(record, symptoms), record, guardrails);
  const { title = 'An alert', resource, namespace, workload } = symptoms.alerts?.[0] ?? {};
  const opened = {
    ...{ id: 'incident', status: 'escalated', openedAt: record.at, alerts: 1, remediations: [] },
    ...{ title, resource, namespace, workload },
    ...{ notExamined: record.notExamined, located: result.located, unrelated: result.unrelated },
  } as unknown as Incident;
  const overview = buildOverview({
    incident: applyDiagnosis(opened, toDiagnosis(result), true, record.at),
    ...{ alerts: [], evidence: [], remediations: [], proposals: [], approvalRequests: [], operations: [] },
    ...{ decisions: [], related: [], verifications: new Map(), isKillSwitchOn: false, canQuote: true },
    ...{ findings: result.findings.map(toFindingRecord), delays: new Map() },
  } as unknown as OverviewFacts);
  const { what, where, why, evidence } = overview;
  const text = [
    { label: 'What', lines: [what] },
    { label: 'Where', lines: where === undefined ? [] : [where] },
    { label: 'Why', lines: [why] },
    {
      label: 'Evidence',
      lines: evidence.flatMap(({ type, caption, lines }) => [
        caption,
        ...lines.map((line) => (type === 'change' ? line : `> ${line}`)),
      ]),
    },
    ...listProgressSections(overview),
  ]
    .flatMap(({ label, lines }) => lines.map((line) => `${label}: ${line}`))
    .join('\n');
  const fixes = result.findings.flatMap((finding) => {
    const [call] = toFindingRecord(finding).actions;
    const action = finding.actions.find(({ id, params }) => id === call?.id && params === call.params);
    return action ? `${action.id}: ${action.message}` : [];
  });
  return { text, fixes, overview, result };
}
