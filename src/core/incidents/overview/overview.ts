import type { IncidentRecords } from '../../../contracts/api/incidents.ts';
import { formatLocation } from '../../../contracts/aws/resources.ts';
import { summarizeChanges } from '../../../contracts/changes/report.ts';
import { formatResource } from '../../../contracts/common/resource.ts';
import { findMatchingPage } from '../../../contracts/incidents/matching-page.ts';
import { formatIncidentTitle, type IncidentOverview } from '../../../contracts/incidents/overview.ts';

const states = {
  open: ['investigating', 'Investigating', 'No action is needed yet.'],
  waiting: ['pending', 'Waiting for approval', 'Approve or reject the plan.'],
  running: ['running', 'Applying the fix', 'No action is needed.'],
  recovered: ['recovered', 'Recovered', 'No action is needed.'],
  escalated: ['escalated', 'Needs a manual fix', 'Mendgate has no further fix. Investigate it manually.'],
  closed: ['closed', 'Closed', 'No action is needed.'],
} as const;

/** Summarizes an incident from its records. */
export function buildOverview(records: IncidentRecords): IncidentOverview {
  const { incident, alerts, remediations, changes, reasoning, draft } = records;
  const [finding] = incident.diagnosis?.findings ?? [];
  const [state, label, text] = states[incident.status];
  const resource = finding?.object ?? incident.resource;
  const isEscalated = state === 'escalated';
  const isVerifying = state === 'running' && remediations.some(({ status }) => status === 'verifying');
  return {
    state: isVerifying ? 'verifying' : isEscalated && !finding ? 'unexplained' : state,
    label: isVerifying ? 'Verifying recovery' : label,
    title: formatIncidentTitle(incident),
    what: incident.triage?.summary ?? incident.title,
    where: [resource && formatResource(resource), formatLocation(incident)].filter(Boolean).join(' in ') || undefined,
    why: finding?.cause.title ?? 'The cause is not known.',
    confidence: finding?.confidence,
    done: remediations.filter(({ status }) => status === 'ended').map(({ reason }) => reason),
    next: { text, commands: [] },
    changes: isEscalated && changes ? summarizeChanges(changes) : [],
    ruledOut: [],
    notChecked: [],
    page: findMatchingPage(incident, reasoning)?.document,
    draft: isEscalated ? draft?.runbook?.name : undefined,
    links: Object.entries({ Runbook: alerts[0]?.alert.runbookUrl, Source: alerts[0]?.alert.link }).flatMap(
      ([label, url]) => (url && /^https?:\/\//.test(url) ? [{ label, url }] : []),
    ),
  };
}
