// Says what an entry of an incident's audit log shows about the chain.

import { type ClusterIdentity, getIdentityName } from '../../../src/contracts/deployment/clusters.ts';
import type { AuditEntry } from '../../../src/contracts/incidents/audit-log.ts';
import type { Incident } from '../../../src/contracts/incidents/incident.ts';
import type { Reasoning, ReasoningNote } from '../../../src/contracts/llm/reasoning.ts';
import { emptyReasoning } from '../../../src/contracts/llm/reasoning.ts';
import type { Proposal } from '../../../src/contracts/remediation/remediation.ts';
import { listCitations } from '../../../src/core/incidents/proposals/citations.ts';
import { addPeriod, formatCount } from '../../../src/text/text.ts';
import { describeDryRun } from '../../../src/views/remediation/dry-run.ts';
import type { Stage } from './stage.ts';

/** What is known about an incident, read after the entry was written. */
export interface Observed {
  readonly incident: Pick<Incident, 'id' | 'title' | 'cluster' | 'diagnosis'>;
  readonly reasoning: Reasoning | undefined;
  /** Whether the stack's model is the recording. */
  readonly isRecorded: boolean;
  readonly proposals: readonly Proposal[];
  /** The identities from which the demo cluster has accepted an EKS token. */
  readonly signedIn: ReadonlySet<ClusterIdentity>;
  readonly mailboxUrl: string;
}

type Entry = Pick<AuditEntry, 'event' | 'subject' | 'detail' | 'actor'>;

/** Returns the stage that an entry records. Most entries record none. */
export function describeEntry({ event, subject, detail, actor }: Entry, observed: Observed): Stage | undefined {
  const { incident, proposals, mailboxUrl } = observed;
  const proposal = proposals.find(({ id }) => id === subject);
  switch (event) {
    case 'incident_opened':
      return { name: 'SQS', text: `The alert "${incident.title}" opened incident ${incident.id}.` };
    case 'evidence_collected':
      return { name: 'Evidence', text: `Collected.${describeToken('reader', observed)}` };
    case 'incident_diagnosed':
      return { name: 'Rules', text: addPeriod(findTitle(incident, 'rules') ?? 'They found no cause') };
    case 'reasoning_applied':
      return describeFinding(incident);
    case 'plan_created':
      return { name: 'Plan', text: `${proposal?.plan.title}.` };
    case 'dry_run_completed':
      return proposal?.dryRun?.ok
        ? { name: 'Dry run', text: describeDryRun(proposal.dryRun).summary + describeToken('dryRun', observed) }
        : { name: 'Dry run', problem: 'FAILED', text: `${detail.forward} Rollback: ${detail.rollback}` };
    case 'approvers_notified':
      return { name: 'Email', text: `Sent. Open ${mailboxUrl} and follow the link in the email.` };
    case 'notification_skipped':
      return { name: 'Email', problem: 'Skipped', text: `Use the console, because ${detail.reason}.` };
    case 'notification_delayed':
    case 'notification_failed':
      return {
        name: 'Email',
        problem: 'FAILED',
        text: `It was not sent (${detail.reason ?? 'refused'}). Use the console.`,
      };
    case 'decision_made':
      return { name: 'Decision', text: `User ${actor.id} answered: ${detail.verdict}.` };
    case 'steps_reported':
      return { name: 'Report', text: `User ${actor.id} has run the suggested fix.` };
    case 'steps_observed':
      return { name: 'Report', text: 'Mendgate saw the change of the suggested fix.' };
    case 'approval_resolved':
      return { name: 'Step Functions', text: `The wait for the task token has ended: ${detail.verdict}.` };
    case 'execution_blocked':
      return { name: 'Fix', text: `Waiting: ${detail.message}` };
    case 'execution_finished':
    case 'execution_stopped':
      return detail.verdict === 'done'
        ? { name: 'Fix', text: `Applied, and now being verified.${describeToken('executor', observed)}` }
        : { name: 'Fix', problem: 'FAILED', text: `${detail.message}` };
    case 'verification_completed':
      return { name: 'Verification', text: `${detail.message}` };
    case 'rolled_back':
      return { name: 'Rollback', text: [detail.message].flat().join('; ') };
    case 'incident_closed':
      return {
        name: 'Result',
        text: detail.status === 'looks_healthy' ? 'The service looks healthy.' : `The incident is ${detail.status}.`,
      };
    case 'incident_escalated':
      return { name: 'Result', text: `The incident is escalated. ${detail.reason}` };
    default:
      return undefined;
  }
}

const findTitle = ({ diagnosis }: Observed['incident'], author: 'rules' | 'llm'): string | undefined =>
  diagnosis?.findings.find(({ origin }) => (origin === 'llm') === (author === 'llm'))?.cause.title;

function describeFinding(incident: Observed['incident']): Stage | undefined {
  const title = findTitle(incident, 'llm');
  return title === undefined ? undefined : { name: 'Cause', text: addPeriod(title) };
}

const describeToken = (identity: ClusterIdentity, { incident, signedIn }: Observed): string =>
  incident.cluster !== undefined && signedIn.has(identity)
    ? ` (EKS token of the ${getIdentityName(identity)} role)`
    : '';

/**
 * Returns the stages of the search and the model that must have ended before an entry. A stage that is skipped or finds
 * nothing has no entry of its own, so later entries return it too.
 */
export function describeReasoning(
  { event }: Pick<Entry, 'event'>,
  { reasoning = emptyReasoning, isRecorded }: Pick<Observed, 'reasoning' | 'isRecorded'>,
): Stage[] {
  if (event === 'knowledge_retrieved') return [describeSearch(reasoning)];
  const hasEnded = ['reasoning_applied', 'plan_created', 'incident_escalated'].includes(event);
  return hasEnded ? [describeSearch(reasoning), describeModel(reasoning, isRecorded)] : [];
}

function describeSearch(reasoning: Reasoning): Stage {
  const documents = new Set(listCitations(reasoning).map(({ document }) => `the ${document.type} "${document.title}"`));
  const result = documents.size > 0 ? `Found ${[...documents].join(' and ')}.` : undefined;
  const notes = reasoning.notes.filter(({ stage }) => stage === 'knowledge');
  return combine('Search', result, notes);
}

function describeModel({ investigation, notes }: Reasoning, isRecorded: boolean): Stage {
  const steps = investigation?.steps ?? [];
  const tools = [...new Set(steps.map(({ tool }) => tool))].join(', ');
  const subject = isRecorded ? 'Replayed a recording of' : 'Took';
  const result = steps.length > 0 ? `${subject} ${formatCount(steps.length, 'step')} (${tools}).` : undefined;
  const ownNotes = notes.filter(({ stage }) => stage === 'investigation');
  if (isRecorded && investigation === undefined && ownNotes.length === 0)
    return { name: 'Model', problem: 'Skipped', text: 'The recording covers only the default outage. See --models.' };
  return combine('Model', result, ownNotes);
}

function combine(name: string, result: string | undefined, notes: readonly ReasoningNote[]): Stage {
  const text = [result ?? [], notes.map(({ message }) => message)].flat().join(' ');
  if (text === '') return { name, problem: 'Skipped', text: 'The incident went on without it.' };
  if (notes.every(({ level }) => level === 'info')) return { name, text };
  return { name, problem: result === undefined ? 'FAILED' : 'Warning', text };
}
