import Box from '@cloudscape-design/components/box';
import Container from '@cloudscape-design/components/container';
import Header from '@cloudscape-design/components/header';
import KeyValuePairs from '@cloudscape-design/components/key-value-pairs';
import SpaceBetween from '@cloudscape-design/components/space-between';
import { useQuery } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import { useParams } from 'wouter';
import type { Execution, ExecutionStep } from '../../src/contracts/api/executions.ts';
import { getPlanLabel, stepLabels } from '../../src/views/incidents/lifecycle.ts';
import { formatStepTitle } from '../../src/views/remediation/executions.ts';
import { api } from '../api/client.ts';
import { queryKeys, useIncident } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { useCurrentUser } from '../app/session.ts';
import { ApprovalPanel } from '../approvals/approval-panel.tsx';
import { Status } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { QueryContent } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message, TextBlock } from '../components/untrusted-text.tsx';
import { listPendingApprovals } from '../view-models/approvals.ts';

const modeLabels = {
  checkpoints: 'At checkpoints',
  plan_approval: 'Once, for the plan',
  automatic: 'Automatic',
  suggestion: 'None, because a user runs it',
};

/** Shows one run of a runbook: its pending decision, and each step with its command and live output. */
export function ExecutionPage(): ReactNode {
  const { incident = '', execution = '' } = useParams<{ incident: string; execution: string }>();
  const idleMs = usePollIntervalMs();
  const query = useQuery({
    queryKey: [...queryKeys.incident(incident), 'execution', execution],
    queryFn: ({ signal }) => api.call('get-execution', { params: { incident, execution }, signal }),
    // Events announce the start and end of a step, but not its output.
    refetchInterval: ({ state }) =>
      state.data?.steps.some(({ outcome }) => stepLabels[outcome].tone === 'in-progress') ? 1000 : idleMs,
  });
  return (
    <QueryContent query={query} label="The execution" lines={8}>
      {(data) => (
        <SpaceBetween size="m">
          <Summary execution={data} />
          {data.steps.map((step) => (
            <StepCard key={`${step.direction} ${step.number}`} step={step} isSuggested={data.mode === 'suggestion'} />
          ))}
        </SpaceBetween>
      )}
    </QueryContent>
  );
}

function Summary({ execution: { remediation, title, params, mode } }: { execution: Execution }): ReactNode {
  const { id, incident, runbook, reason, openedAt } = remediation;
  const details = useIncident(incident, usePollIntervalMs()).data;
  const me = useCurrentUser();
  const request =
    details && listPendingApprovals(details, new Date().toISOString(), me.id).find((item) => item.remediation === id);
  const values = Object.entries(params).map(([name, value]) => `${name}=${value}`);
  return (
    <Container
      header={
        <Header variant="h1" description={!request && <Message text={reason} maxLength={600} />}>
          <InlineText text={title} />
        </Header>
      }
    >
      <SpaceBetween size="m">
        <KeyValuePairs
          columns={3}
          items={[
            {
              label: 'Status',
              value: <Status label={getPlanLabel(remediation, request?.plan, details?.remediations)} />,
            },
            {
              label: 'Runbook',
              value: runbook && (
                <RouterLink href={`/runbooks/${runbook.name}?version=${runbook.version}`}>
                  {runbook.name}, version {runbook.version}
                </RouterLink>
              ),
            },
            { label: 'Incident', value: <RouterLink href={`/incidents/${incident}`}>{incident}</RouterLink> },
            { label: 'Started', value: <Time at={openedAt} /> },
            { label: 'Approval', value: modeLabels[mode] },
            { label: 'Parameters', value: <InlineText text={values.join(', ') || 'none'} maxLength={2000} /> },
          ]}
        />
        {request && <ApprovalPanel key={request.id} approvalRequest={request} />}
      </SpaceBetween>
    </Container>
  );
}

function StepCard({ step, isSuggested }: { step: ExecutionStep; isSuggested: boolean }): ReactNode {
  const { type, host, outcome, message, log, checkpoint, completedAt } = step;
  // Only the request decides whether a user may see a command that they have yet to run.
  const command = isSuggested && outcome === 'not_started' ? '' : step.command;
  const title = formatStepTitle(step);
  const approvers = checkpoint?.approvals.length ? ` by ${checkpoint.approvals.join(', ')}` : '';
  const notes = [
    host ? `${type} on ${host}` : type,
    message,
    outcome !== 'not_needed' && checkpoint && `checkpoint ${checkpoint.status}${approvers}`,
  ].filter(Boolean);
  const outputs = JSON.stringify(step.outputs, null, 2);
  const blocks = Object.entries({ Command: command, Output: log, 'Saved values': outputs === '{}' ? '' : outputs });
  return (
    <Container
      header={
        <Header variant="h2">
          <InlineText text={title} />
        </Header>
      }
    >
      <SpaceBetween size="xs">
        <span className="mg-metadata">
          <Status label={stepLabels[outcome]} />
          <InlineText text={notes.join(' · ')} maxLength={2000} />
          {completedAt && <Time at={completedAt} />}
        </span>
        {blocks
          .filter(([, text]) => text !== '')
          .map(([label, text]) => (
            <div key={label}>
              <Box variant="awsui-key-label">{label}</Box>
              <TextBlock text={text} label={`${label}: ${title}`} />
            </div>
          ))}
      </SpaceBetween>
    </Container>
  );
}
