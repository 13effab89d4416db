import Button from '@cloudscape-design/components/button';
import Link from '@cloudscape-design/components/link';
import { Fragment, type ReactNode, useState } from 'react';
import { type IncidentDetails, listWaitingPlans } from '../../src/contracts/api/incidents.ts';
import type { IncidentOverview } from '../../src/contracts/incidents/overview.ts';
import { describeSilences } from '../../src/views/alerts/suppression.ts';
import { describeRequest } from '../../src/views/decision/request.ts';
import { toEntries } from '../../src/views/decision/section.ts';
import { describeHeader, omitShown } from '../../src/views/incidents/header.ts';
import { getStatusName, incidentLabels } from '../../src/views/incidents/lifecycle.ts';
import { formatStatus, listExternalLinks } from '../../src/views/incidents/overview.ts';
import { formatRate } from '../../src/views/learning/format.ts';
import { describeIncidentNotes } from '../../src/views/notes/notes.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { ApprovalPanel } from '../approvals/approval-panel.tsx';
import { Answer } from '../components/answer.tsx';
import { Command } from '../components/command.tsx';
import { Status } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { LazyDetails } from '../components/section.tsx';
import { useNowInstant } from '../components/time.tsx';
import { InlineText, Message, Sentence } from '../components/untrusted-text.tsx';
import { ReasoningNotes } from '../llm/reasoning.tsx';
import { Entries } from '../plan/decision-view.tsx';
import { StepList } from '../plan/step-list.tsx';
import { TriageReviewCard, WaitingPlanCard } from '../review/incident-cards.tsx';
import { findWithdrawnSteps, listPendingPlans, listUnseenReports } from '../view-models/approvals.ts';
import { formatTimestamp, pluralize } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { Controls } from './controls.tsx';
import { PendingTrackRecord } from './fixes-section.tsx';
import { HeaderContext, NowAndWhy, Why } from './header-parts.tsx';
import { IncidentActions } from './incident-actions.tsx';

/** More entries would push the next step off a phone's first screen. */
const maxDone = 3;

/** Shows an incident's summary, followed by whatever waits for a user's decision. */
export function IncidentHeader({ details }: { details: IncidentDetails }): ReactNode {
  const now = useNowInstant();
  const me = useCurrentUser();
  const canEdit = canApprove(me);
  const { incident, overview } = details;
  const plans = listPendingPlans(details, now, me.id);
  const header = plans[0]?.header ?? describeHeader(incident, overview);
  const { also, seen } = omitShown(overview, header);
  const withdrawn = findWithdrawnSteps(details);
  const notes = describeIncidentNotes(details);
  const status = incidentLabels[getStatusName(incident)];
  // A warning about the search for documents is shown with its results.
  const warnings =
    details.reasoning?.notes.filter(({ stage, level }) => stage !== 'knowledge' && level === 'warning') ?? [];
  return (
    <div className="mg-panel mg-incident" data-state={overview.state}>
      <h1>
        <InlineText text={header.title} />
      </h1>
      <HeaderContext header={header}>
        {/* A pending plan shows what the incident waits for. */}
        <Status label={status}>{plans.length > 0 ? status.name : formatStatus(incident, overview)}</Status>
        {incident.flapping && <span className="mg-secondary">flapping</span>}
        {details.silences && <span className="mg-secondary">silenced</span>}
      </HeaderContext>
      <div className="mg-incident-actions">
        {incident.mergedInto ? (
          <RouterLink href={`/incidents/${incident.mergedInto}`}>Open the merged incident</RouterLink>
        ) : (
          canEdit && <IncidentActions details={details} />
        )}
        {incident.assignee && <InlineText text={`Assigned to ${incident.assignee}`} maxLength={80} />}
        {incident.acknowledged && <InlineText text={`Acknowledged by ${incident.acknowledged.by}`} maxLength={80} />}
      </div>
      <NowAndWhy header={header} hasPlan={plans.length > 0} />
      {plans.length === 0 && <Progress overview={overview} />}
      {notes.length > 0 && (
        <div className="mg-decision mg-indented">
          <Entries entries={notes} />
        </div>
      )}
      {incident.review && <TriageReviewCard incident={incident} />}
      {listWaitingPlans(details).map((request) => (
        <WaitingPlanCard key={request.id} details={details} request={request} />
      ))}
      {withdrawn && (
        <div className="mg-decision mg-indented">
          <Entries
            entries={describeRequest(withdrawn, 'users')
              .filter(({ level }) => level === 'warning')
              .map((entry) => ({ ...entry, label: 'An earlier plan was withdrawn' }))}
          />
        </div>
      )}
      {listUnseenReports(details, me.id).map((request) => (
        <div key={request.id} className="mg-decision mg-indented">
          <Entries entries={describeRequest(request, 'users')} />
          <StepList steps={request.steps} />
        </div>
      ))}
      {plans.map(({ request, header, hasOwnReason }, index) => (
        <Fragment key={request.id}>
          {index > 0 && <hr />}
          {hasOwnReason && <Why header={header} hasPlan />}
          <ApprovalPanel approvalRequest={request}>
            <IncidentFacts details={details} />
            <PendingTrackRecord details={details} proposal={request.proposal} />
          </ApprovalPanel>
        </Fragment>
      ))}
      {canEdit && <Controls details={details} />}
      <MoreLines label="Also" lines={[...describeSilences(details), ...also]} />
      <MoreLines label="Seen" lines={seen} />
      {warnings.length > 0 && <ReasoningNotes notes={warnings} />}
      {plans.length === 0 && (
        <div className="mg-indented">
          <LazyDetails title="Details">{() => <IncidentFacts details={details} />}</LazyDetails>
        </div>
      )}
      <Links details={details} />
    </div>
  );
}

/** Shows the facts about an incident that its header leaves out. */
function IncidentFacts({ details: { incident, overview } }: { details: IncidentDetails }): ReactNode {
  const { now, what, where, confidence } = overview;
  const entries = [
    // Without a measurement, Now is what the alerts say.
    ...toEntries('Alert', now && what, { isBackground: true }),
    ...toEntries('Resource', where),
    ...toEntries('Opened', formatTimestamp(incident.openedAt)),
    ...toEntries('Confidence', confidence !== undefined && formatRate(confidence)),
  ];
  return (
    <div className="mg-fact-list">
      <Entries entries={entries} />
    </div>
  );
}

const Links = ({ details: { incident, overview, remediations } }: { details: IncidentDetails }): ReactNode => (
  <span className="mg-metadata mg-indented">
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

/** Takes the place of a pending plan: what was done, and what to do now. */
function Progress({ overview: { done, next } }: { overview: IncidentOverview }): ReactNode {
  const [showsAll, setShowsAll] = useState(false);
  const hidden = showsAll ? 0 : Math.max(0, done.length - maxDone);
  return (
    <>
      {done.length > 0 && (
        <Answer label="Fix">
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
        </Answer>
      )}
      <Answer label="Next">
        <strong>
          <Message text={next.text} maxLength={1000} />
        </strong>
        {next.commands.map((command) => (
          <Command key={command} command={toDisplayLine(command, 2000)} />
        ))}
      </Answer>
    </>
  );
}

/** Follows the next step and any approval, which it would push off a phone's first screen. */
const MoreLines = ({ label, lines }: { label: string; lines: readonly string[] }): ReactNode =>
  lines.length > 0 && (
    <Answer label={label}>
      {lines.map((text) => (
        <p key={text}>
          <Sentence text={text} maxLength={1000} />
        </p>
      ))}
    </Answer>
  );
