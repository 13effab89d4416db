import Box from '@cloudscape-design/components/box';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import Link from '@cloudscape-design/components/link';
import SpaceBetween from '@cloudscape-design/components/space-between';
import type { ReactNode } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { getPlanLabel, stepLabels } from '../../src/contracts/incidents/lifecycle.ts';
import {
  compareOperations,
  getAnswer,
  type OperationRecord,
  type Proposal,
  type Remediation,
} from '../../src/contracts/remediation/remediation.ts';
import { getPullRequestUrl } from '../../src/contracts/remediation/step.ts';
import { Status } from '../components/labels.tsx';
import { EmptyState, Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';
import { ManualSteps } from '../llm/reasoning.tsx';
import { PlanView } from '../plan/plan-view.tsx';
import { GeneratePlanButton } from '../review/incident-cards.tsx';
import { IncidentDraftSection } from '../runbooks/incident-draft.tsx';
import { toDisplayLine } from '../view-models/text.ts';
import { Attempts } from './attempts.tsx';

/** Shows each remediation with its plans, decisions and executed operations. */
export function ResolutionTab({ details }: { details: IncidentDetails }): ReactNode {
  // Newest first, so that the plan below the Approve button is not one from an earlier investigation.
  const remediations = details.remediations.toSorted((a, b) => b.openedAt.localeCompare(a.openedAt));
  return (
    <SpaceBetween size="l">
      <GeneratePlanButton incident={details.incident} />
      {details.remediations.length === 0 && (
        <Section title="Resolution">
          <EmptyState title="No plan">
            {details.incident.status === 'open' || details.incident.review
              ? 'A plan is created after the cause is identified.'
              : 'No supported action applies to this incident. See the timeline for details.'}
          </EmptyState>
        </Section>
      )}
      {remediations.map((remediation) => (
        <RemediationSection key={remediation.id} details={details} remediation={remediation} />
      ))}
      {details.incident.diagnosis?.findings.map((finding) => (
        <ManualSteps key={finding.rank} finding={finding} />
      ))}
      {details.episodes?.length ? <Attempts episodes={details.episodes} /> : null}
      {['escalated', 'recovered', 'closed'].includes(details.incident.status) && !details.incident.runbook && (
        <IncidentDraftSection incident={details.incident} />
      )}
    </SpaceBetween>
  );
}

function RemediationSection({
  details,
  remediation,
}: {
  details: IncidentDetails;
  remediation: Remediation;
}): ReactNode {
  const proposals = details.proposals.filter((item) => item.remediation === remediation.id);
  const current = proposals.find(({ id }) => id === remediation.proposal) ?? proposals.at(-1);
  const earlier = proposals.filter((item) => item !== current);
  return (
    <Section
      title={current === undefined ? 'Remediation' : toDisplayLine(current.plan.title, 160)}
      description={
        <SpaceBetween direction="horizontal" size="xs">
          <Status label={getPlanLabel(remediation)} />
          <Message text={remediation.reason} maxLength={2000} />
        </SpaceBetween>
      }
    >
      <SpaceBetween size="l">
        {current === undefined ? (
          <EmptyState title="No plan was created">
            <Message text={remediation.reason} maxLength={1000} />
          </EmptyState>
        ) : (
          <ProposalView details={details} proposal={current} />
        )}
        {earlier.map((proposal) => (
          <ExpandableSection
            key={proposal.id}
            headerText={`Previous plan, ${proposal.status}: ${toDisplayLine(proposal.plan.title, 120)}`}
          >
            <ProposalView details={details} proposal={proposal} />
          </ExpandableSection>
        ))}
      </SpaceBetween>
    </Section>
  );
}

function ProposalView({ details, proposal }: { details: IncidentDetails; proposal: Proposal }): ReactNode {
  return (
    <SpaceBetween size="l">
      <PlanView {...proposal} />
      <Decisions details={details} proposal={proposal} />
      <Operations operations={details.operations.filter((item) => item.proposal === proposal.id)} />
    </SpaceBetween>
  );
}

const verdictLabels = {
  approved: 'approved',
  rejected: 'rejected',
  need_more_info: 'requested more information',
} as const;

function describeDecision(
  { verdict, approvalRequest }: IncidentDetails['decisions'][number],
  requests: IncidentDetails['approvalRequests'],
): string {
  const { confirmation, keepsChanges, skipsStep } = requests.find(({ id }) => id === approvalRequest) ?? {};
  if (confirmation === undefined || verdict === 'need_more_info') return verdictLabels[verdict];
  return `chose "${getAnswer(confirmation, { status: verdict, keepsChanges, skipsStep }).label}"`;
}

function Decisions({ details, proposal }: { details: IncidentDetails; proposal: Proposal }): ReactNode {
  const approvalRequests = details.approvalRequests.filter((item) => item.proposal === proposal.id);
  const decisions = details.decisions.filter((item) => approvalRequests.some(({ id }) => id === item.approvalRequest));
  if (approvalRequests.length === 0) return null;
  return (
    <div>
      <Box variant="h4">Decisions</Box>
      {decisions.length === 0 && <Box color="text-body-secondary">No decisions yet.</Box>}
      <ul className="mg-evidence">
        {decisions.map((decision) => (
          <li key={decision.id}>
            <span>
              <Box variant="strong" display="inline">
                <InlineText text={decision.by} maxLength={120} />
              </Box>{' '}
              {describeDecision(decision, approvalRequests)} · <Time at={decision.at} />
            </span>
            {decision.reason !== undefined && (
              <Box color="text-body-secondary">
                <Message text={decision.reason} maxLength={2000} />
              </Box>
            )}
          </li>
        ))}
      </ul>
    </div>
  );
}

function PullRequestLink({ record }: { record: OperationRecord }): ReactNode {
  const url = getPullRequestUrl(record.output);
  return (
    url && (
      <Link external href={url}>
        Open the pull request
      </Link>
    )
  );
}

function Operations({ operations }: { operations: readonly OperationRecord[] }): ReactNode {
  if (operations.length === 0) return null;
  return (
    <div>
      <Box variant="h4">Operations</Box>
      <ul className="mg-evidence">
        {operations.toSorted(compareOperations).map((record) => (
          <li key={record.id}>
            <span>
              <Status label={stepLabels[record.outcome]}>
                {record.direction === 'rollback' ? 'rollback: ' : ''}
                {stepLabels[record.outcome].name}
              </Status>{' '}
              {toDisplayLine(`${record.step + 1}. ${record.title}`, 200)} ·{' '}
              <Time at={record.completedAt ?? record.startedAt} />
            </span>

            <Box color="text-body-secondary">
              <InlineText text={record.message} maxLength={1000} /> <PullRequestLink record={record} />
            </Box>
          </li>
        ))}
      </ul>
    </div>
  );
}
