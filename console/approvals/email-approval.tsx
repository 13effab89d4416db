import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Link from '@cloudscape-design/components/link';
import SpaceBetween from '@cloudscape-design/components/space-between';
import type { ReactNode } from 'react';
import type { ApprovalDetails } from '../../src/contracts/api/approvals.ts';
import type { OpenLinkResponse } from '../../src/contracts/api/links.ts';
import type { SiteConfig } from '../../src/contracts/api/system.ts';
import type { CurrentUser } from '../../src/contracts/api/users.ts';
import { capitalize, toSentence } from '../../src/text/text.ts';
import { isStale } from '../../src/views/decision/steps.ts';
import { getPlanLabel, planLabels } from '../../src/views/incidents/lifecycle.ts';
import { useIncident } from '../api/queries.ts';
import { canApprove, UserContext } from '../app/session.ts';
import { Status } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { LoadError } from '../components/section.tsx';
import { SentenceDay, Time, useNowInstant } from '../components/time.tsx';
import { InlineText, Sentence } from '../components/untrusted-text.tsx';
import { HeaderContext, NowAndWhy } from '../incident/header-parts.tsx';
import { DecisionButtons } from '../plan/decision-buttons.tsx';
import { RequestView } from '../plan/request-view.tsx';
import { SignInButtons } from '../sign-in/sign-in-prompt.tsx';
import { listPendingApprovals } from '../view-models/approvals.ts';
import { formatTarget } from '../view-models/format.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { ApprovalPanel, RequestDetails } from './approval-panel.tsx';
import { linkRefetchIntervalMs, useLinkedRequest } from './linked-request.ts';

interface EmailApprovalProps {
  details: OpenLinkResponse;
  link: string;
  site: SiteConfig;
  /** Null if signed out, and undefined until that is known. */
  me: CurrentUser | null | undefined;
}

/** Mobile-friendly view of an approval request opened from an email link. */
export function EmailApproval(props: EmailApprovalProps): ReactNode {
  const { details, me } = props;
  const { incident, finding } = details;
  const { header } = details.approvalRequest;
  const { approvalRequest, isComplete, query } = useLinkedRequest(details, me);
  return (
    <SentenceDay value={incident.openedAt}>
      <div className="mg-panel">
        <h1>
          <InlineText text={header?.title ?? incident.title} />
        </h1>
        {header && (
          <HeaderContext header={header}>
            <Link
              external
              href={`/incidents/${incident.id}`}
              variant="primary"
              externalIconAriaLabel="Opens in a new tab"
            >
              View the incident
            </Link>
          </HeaderContext>
        )}
        {header && <NowAndWhy header={header} hasPlan />}
        {me && mayAskAgain(details) && <NextRequest previous={approvalRequest} me={me} />}
        {!details.open && <RequestEnd details={details} />}
        <RequestView approvalRequest={approvalRequest} me={(isComplete && me) || undefined} />
        <div className="mg-approval mg-indented">
          {query.error && <LoadError label="The command" error={query.error} retry={() => void query.refetch()} />}
          {details.open && (me === null || (me && isComplete)) && (
            // Signing in decides nothing, so only its buttons stay on the screen.
            <section className={me ? undefined : 'mg-action-bar'} aria-label="Decision">
              <Decision {...props} details={{ ...details, approvalRequest }} />
            </section>
          )}
          <RequestDetails approvalRequest={approvalRequest}>
            {finding !== null && finding.affected.length > 0 && (
              <Box color="text-body-secondary">Affected: {finding.affected.map(formatTarget).join('; ')}</Box>
            )}
          </RequestDetails>
        </div>
      </div>
    </SentenceDay>
  );
}

const mayAskAgain = ({ open, remediation, approvalRequest }: OpenLinkResponse): boolean =>
  !open && remediation.status !== 'ended' && approvalRequest.steps.some(({ runBy }) => runBy === 'user');

/** Shows what the same plan asks of a user next, such as its undo, so that they need not wait for another email. */
function NextRequest({ previous, me }: { previous: ApprovalDetails; me: CurrentUser }): ReactNode {
  const details = useIncident(previous.incident, linkRefetchIntervalMs).data;
  const now = useNowInstant();
  const next = (details ? listPendingApprovals(details, now, me.id) : []).find(
    ({ id, proposal }) => id !== previous.id && proposal === previous.proposal,
  );
  if (next === undefined) return null;
  return (
    <UserContext value={me}>
      <ApprovalPanel key={next.id} approvalRequest={next} />
      <hr />
    </UserContext>
  );
}

/** Says how a request has ended. */
function RequestEnd({ details }: { details: OpenLinkResponse }): ReactNode {
  const { approvalRequest, ended, remediation } = details;
  const status = ended?.status ?? approvalRequest.status;
  // The view of the request says who ran its steps, or why they were withdrawn.
  if (approvalRequest.userSteps && status === 'done') return <PlanOutcome remediation={remediation} />;
  if (approvalRequest.userSteps && isStale({ status })) return null;
  return (
    <Alert type={status === 'approved' ? 'success' : 'info'} header={capitalize(planLabels[status].name)}>
      {ended !== null &&
        ended.by.length > 0 &&
        `By ${ended.by.map(({ name }) => toDisplayLine(name, 80)).join(', ')}. `}
      {ended?.at != null && <Time at={ended.at} />}{' '}
      {ended?.reason != null && <InlineText text={ended.reason} maxLength={2000} />}
      {remediation.outcome !== status && <PlanOutcome remediation={remediation} />}
    </Alert>
  );
}

/** Shows what became of a plan after its request had ended. */
const PlanOutcome = ({ remediation }: Pick<OpenLinkResponse, 'remediation'>): ReactNode => (
  <>
    <Box>
      Plan: <Status label={getPlanLabel(remediation)} />
    </Box>
    {/* The reason of an unfinished plan can still describe the request. */}
    {remediation.outcome !== 'pending' && <Sentence text={toSentence(remediation.reason)} maxLength={2000} />}
  </>
);

function Decision({ details, link, site, me }: EmailApprovalProps): ReactNode {
  const { approvalRequest, sentTo, usedAt, signInEmail } = details;
  if (!me)
    return (
      <SpaceBetween size="xs">
        <Box color="text-body-secondary">
          To {approvalRequest.userSteps ? 'run or reject it' : 'approve or reject'}, sign in as{' '}
          {toDisplayLine(sentTo.name, 80)}.
        </Box>
        <SignInButtons site={site} email={signInEmail} approvalLink={link} />
      </SpaceBetween>
    );
  if (me.id !== sentTo.id)
    return (
      <Alert type="info" header={`This link was sent to ${toDisplayLine(sentTo.name, 80)}`}>
        You are signed in as {toDisplayLine(me.id, 80)}. To answer,{' '}
        <RouterLink href={`/incidents/${approvalRequest.incident}`}>open the incident</RouterLink>.
      </Alert>
    );
  if (!canApprove(me)) return <Alert type="info">Only approvers and owners can act on a plan.</Alert>;
  if (approvalRequest.approvals.includes(me.id))
    return (
      <Alert type="info">
        You approved this plan. While it needs another approval, you can still{' '}
        <RouterLink href={`/incidents/${approvalRequest.incident}`}>reject it</RouterLink>.
      </Alert>
    );
  return (
    <SpaceBetween size="xs">
      <DecisionButtons approvalRequest={approvalRequest} link={usedAt === null ? link : undefined} />
      <Box color="text-body-secondary">Signed in as {toDisplayLine(me.id, 80)}.</Box>
    </SpaceBetween>
  );
}
