import Button from '@cloudscape-design/components/button';
import Container from '@cloudscape-design/components/container';
import Link from '@cloudscape-design/components/link';
import { type ReactNode, useState } from 'react';
import { type IncidentDetails, listWaitingPlans } from '../../src/contracts/api/incidents.ts';
import { describeRequest } from '../../src/contracts/decision/request.ts';
import { getStatusName, incidentLabels } from '../../src/contracts/incidents/lifecycle.ts';
import { formatStatus, type IncidentOverview, listExternalLinks } from '../../src/contracts/incidents/overview.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { ApprovalPanel } from '../approvals/approval-panel.tsx';
import { Command } from '../components/command.tsx';
import { Exhibits } from '../components/evidence-lines.tsx';
import { LlmLabel, SeverityLabel, Status } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { Time, useNowInstant } from '../components/time.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';
import { ReasoningNotes } from '../llm/reasoning.tsx';
import { Entries } from '../plan/decision-view.tsx';
import { StepList } from '../plan/step-list.tsx';
import { TriageReviewCard, WaitingPlanCard } from '../review/incident-cards.tsx';
import { findWithdrawnSteps, listPendingApprovals, listUnseenReports } from '../view-models/approvals.ts';
import { formatPercent, pluralize } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { Controls } from './controls.tsx';
import { PendingPlanDetails } from './fixes-section.tsx';
import { IncidentActions } from './incident-actions.tsx';

/** More entries would push the next step off a phone's first screen. */
const maxDone = 3;

/** Shows an incident's summary, followed by whatever waits for a user's decision. */
export function IncidentHeader({ details }: { details: IncidentDetails }): ReactNode {
  const now = useNowInstant();
  const me = useCurrentUser();
  const canEdit = canApprove(me);
  const { incident, overview } = details;
  const approvals = listPendingApprovals(details, now, me.id);
  const withdrawn = findWithdrawnSteps(details);
  // The command that shows a plan is of no use above the plan itself.
  const next = approvals.length > 0 ? { ...overview.next, commands: [] } : overview.next;
  // The diff of the cause adds the fault, so above Approve it would be taken for the plan's diff.
  const evidence = overview.evidence.map((exhibit) =>
    exhibit.type === 'change' && approvals.length > 0 ? { ...exhibit, lines: [] } : exhibit,
  );
  // A warning about the search for documents is shown with its results.
  const warnings =
    details.reasoning?.notes.filter(({ stage, level }) => stage !== 'knowledge' && level === 'warning') ?? [];
  return (
    <Container>
      <div className="mg-incident" data-state={overview.state}>
        <h1>
          <InlineText text={overview.title} maxLength={160} />
        </h1>
        <div className="mg-metadata mg-incident-status">
          {incident.erasedAt === undefined && <SeverityLabel severity={incident.triage?.severity} />}
          <Status label={incidentLabels[getStatusName(incident)]}>{formatStatus(incident, overview)}</Status>
          <span className="mg-secondary">
            opened <Time at={incident.openedAt} />
            {incident.flapping && ', flapping'}
            {incident.assignee && <InlineText text={` · Assigned to ${incident.assignee}`} />}
            {incident.acknowledged && <InlineText text={` · Acknowledged by ${incident.acknowledged.by}`} />}
          </span>
          <Links details={details} />
        </div>
        <Answers overview={{ ...overview, next, evidence }} />
        {incident.review && <TriageReviewCard incident={incident} />}
        {listWaitingPlans(details).map((request) => (
          <WaitingPlanCard key={request.id} details={details} request={request} />
        ))}
        {withdrawn && (
          <div className="mg-decision">
            <Entries
              entries={describeRequest(withdrawn, 'users')
                .filter(({ level }) => level === 'warning')
                .map((entry) => ({ ...entry, label: 'An earlier plan was withdrawn' }))}
            />
          </div>
        )}
        {listUnseenReports(details, me.id).map((request) => (
          <div key={request.id} className="mg-decision">
            <Entries entries={describeRequest(request, 'users')} />
            <StepList steps={request.steps} />
          </div>
        ))}
        {approvals.map((approvalRequest) => (
          <ApprovalPanel key={approvalRequest.id} approvalRequest={approvalRequest} isInIncident>
            <PendingPlanDetails details={details} proposal={approvalRequest.proposal} />
          </ApprovalPanel>
        ))}
        <MoreLines label="Also" lines={overview.also} />
        <MoreLines label="Seen" lines={overview.seen} />
        {canEdit && <Controls details={details} />}
        {warnings.length > 0 && <ReasoningNotes notes={warnings} />}
        <div className="mg-incident-actions">
          {incident.mergedInto ? (
            <RouterLink href={`/incidents/${incident.mergedInto}`}>Open the merged incident</RouterLink>
          ) : (
            canEdit && <IncidentActions details={details} />
          )}
        </div>
      </div>
    </Container>
  );
}

const Links = ({ details: { incident, overview, remediations } }: { details: IncidentDetails }): ReactNode => (
  <span className="mg-metadata">
    {listExternalLinks(overview).map(({ label, url }) => (
      <Link key={label + url} external variant="primary" href={url} externalIconAriaLabel="Opens in a new tab">
        {label}
      </Link>
    ))}
    {remediations.map(
      ({ id, runbook }) =>
        runbook && (
          <RouterLink key={id} variant="primary" href={`/executions/${incident.id}/${id}`}>
            Execution of {runbook.name}
          </RouterLink>
        ),
    )}
  </span>
);

function Answers({ overview }: { overview: IncidentOverview }): ReactNode {
  const { what, where, why, isFromLlm, confidence, evidence, done, next } = overview;
  const [showsAll, setShowsAll] = useState(false);
  const hidden = showsAll ? 0 : Math.max(0, done.length - maxDone);
  return (
    <dl className="mg-answers">
      <dt>What</dt>
      <dd>
        <Message text={what} />
        {where && (
          <strong>
            <InlineText text={where} />
          </strong>
        )}
      </dd>
      {overview.now && (
        <>
          <dt>Now</dt>
          <dd>
            <Message text={overview.now.text} />{' '}
            <span className="mg-secondary">
              (as of <Time at={overview.now.at} />)
            </span>
          </dd>
        </>
      )}
      <dt>Why</dt>
      <dd>
        {overview.correction && (
          <strong>
            <InlineText text={overview.correction} />
          </strong>
        )}
        <Message text={why} maxLength={1000} />{' '}
        {confidence !== undefined && <span className="mg-secondary">({formatPercent(confidence)} confidence)</span>}{' '}
        {isFromLlm && <LlmLabel />}
        <Exhibits exhibits={evidence} />
      </dd>
      <dt>Done</dt>
      <dd>
        {done.length === 0 && 'Nothing has been changed.'}
        {hidden > 0 && (
          <Button variant="inline-link" onClick={() => setShowsAll(true)}>
            {`Show ${pluralize(hidden, 'earlier step')}`}
          </Button>
        )}
        {[...done.entries()].slice(hidden).map(([position, text]) => (
          <p key={position}>
            <Message text={text} maxLength={1000} />
          </p>
        ))}
      </dd>
      <dt>Next</dt>
      <dd>
        <strong>
          <Message text={next.text} maxLength={1000} />
        </strong>
        {next.commands.map((command) => (
          <Command key={command} command={toDisplayLine(command, 2000)} />
        ))}
      </dd>
    </dl>
  );
}

/** Follows the next step and any approval, which it would push off a phone's first screen. */
const MoreLines = ({ label, lines }: { label: string; lines: readonly string[] }): ReactNode =>
  lines.length > 0 && (
    <dl className="mg-answers">
      <dt>{label}</dt>
      <dd>
        {lines.map((text) => (
          <p key={text}>
            <InlineText text={text} maxLength={1000} />
          </p>
        ))}
      </dd>
    </dl>
  );
