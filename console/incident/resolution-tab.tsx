import Box from '@cloudscape-design/components/box';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator, { type StatusIndicatorProps } from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import type { OperationRecord, Proposal, Remediation } from '../../src/contracts/remediation/remediation.ts';
import { EmptyState, Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { ManualSteps } from '../llm/reasoning.tsx';
import { PlanView } from '../plan/plan-view.tsx';
import { toDisplayLine } from '../view-models/text.ts';

const outcomes = {
  pending: ['in-progress', 'in progress'],
  recovered: ['success', 'recovered'],
  rolled_back: ['warning', 'rolled back: did not recover'],
  rejected: ['stopped', 'rejected'],
  expired: ['stopped', 'expired: no decision in time'],
  withdrawn: ['stopped', 'withdrawn: no longer needed'],
  refused: ['error', 'refused'],
  failed: ['error', 'failed'],
  stopped: ['stopped', 'stopped by the kill switch'],
} as const satisfies Record<Remediation['outcome'], readonly [StatusIndicatorProps.Type, string]>;

/** Shows each remediation with its plans, decisions and executed operations. */
export function ResolutionTab({ details }: { details: IncidentDetails }): ReactNode {
  return (
    <SpaceBetween size="l">
      {details.remediations.length === 0 && (
        <Section title="Resolution">
          <EmptyState title="No plan">
            {details.incident.status === 'open'
              ? 'A plan is created after the cause is identified.'
              : 'No supported action applies to this incident. See the timeline for details.'}
          </EmptyState>
        </Section>
      )}
      {details.remediations.map((remediation) => (
        <RemediationSection key={remediation.id} details={details} remediation={remediation} />
      ))}
      {details.incident.diagnosis?.findings.map((finding) => (
        <ManualSteps key={finding.rank} finding={finding} />
      ))}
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
  const [icon, label] = outcomes[remediation.outcome];
  return (
    <Section
      title={current === undefined ? 'Remediation' : toDisplayLine(current.plan.title, 160)}
      description={
        <SpaceBetween direction="horizontal" size="xs">
          <StatusIndicator type={icon}>{label}</StatusIndicator>
          <InlineText text={remediation.reason} />
        </SpaceBetween>
      }
    >
      <SpaceBetween size="l">
        {current === undefined ? (
          <EmptyState title="No plan was created">
            <InlineText text={remediation.reason} maxLength={1000} />
          </EmptyState>
        ) : (
          <>
            <PlanView
              plan={current.plan}
              citations={current.citations}
              planHash={current.planHash}
              dryRun={current.dryRun ?? null}
              policy={current.policy ?? null}
              createdAt={current.createdAt}
            />
            <Decisions details={details} proposal={current} />
            <Operations
              operations={details.operations.filter((item) => proposals.some(({ id }) => id === item.proposal))}
            />
          </>
        )}
        {earlier.map((proposal) => (
          <ExpandableSection
            key={proposal.id}
            headerText={`Previous plan, ${proposal.status}: ${toDisplayLine(proposal.plan.title, 120)}`}
          >
            <PlanView
              plan={proposal.plan}
              citations={proposal.citations}
              planHash={proposal.planHash}
              dryRun={proposal.dryRun ?? null}
              policy={proposal.policy ?? null}
              createdAt={proposal.createdAt}
            />
          </ExpandableSection>
        ))}
      </SpaceBetween>
    </Section>
  );
}

const verdictLabels = {
  approved: 'approved',
  rejected: 'rejected',
  need_more_info: 'requested more information',
} as const;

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
              {verdictLabels[decision.verdict]} · <Time at={decision.at} />
            </span>
            {decision.reason !== undefined && (
              <Box color="text-body-secondary">
                <InlineText text={decision.reason} maxLength={2000} />
              </Box>
            )}
          </li>
        ))}
      </ul>
    </div>
  );
}

const results = {
  started: ['in-progress', 'in progress'],
  done: ['success', 'applied'],
  already_done: ['success', 'already applied'],
  refused: ['error', 'refused'],
} as const satisfies Record<OperationRecord['outcome'], readonly [StatusIndicatorProps.Type, string]>;

function Operations({ operations }: { operations: readonly OperationRecord[] }): ReactNode {
  if (operations.length === 0) return null;
  return (
    <div>
      <Box variant="h4">Operations</Box>
      <ul className="mg-evidence">
        {operations.map((record) => (
          <li key={record.id}>
            <span>
              <StatusIndicator type={results[record.outcome][0]}>
                {record.direction === 'rollback' ? 'rollback: ' : ''}
                {results[record.outcome][1]}
              </StatusIndicator>{' '}
              {toDisplayLine(
                `${record.operation.ref.kind} ${record.operation.ref.namespace ?? ''}/${record.operation.ref.name}`,
                200,
              )}{' '}
              · <Time at={record.completedAt ?? record.startedAt} />
            </span>
            {record.message !== undefined && (
              <Box color="text-body-secondary">
                <InlineText text={record.message} maxLength={1000} />
              </Box>
            )}
          </li>
        ))}
      </ul>
    </div>
  );
}
