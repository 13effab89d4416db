import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import { useQueryClient } from '@tanstack/react-query';
import type { ReactNode } from 'react';
import type { IncidentDetails } from '../../src/contracts/api/incidents.ts';
import { isSettled } from '../../src/contracts/incidents/lifecycle.ts';
import type { Solution } from '../../src/contracts/knowledge/graph.ts';
import type { UserFix } from '../../src/contracts/learning/user-fix.ts';
import type { Proposal } from '../../src/contracts/remediation/remediation.ts';
import { formatResource } from '../../src/views/common/resource.ts';
import { controlLabels } from '../../src/views/incidents/control.ts';
import { attemptLabels, getPlanLabel, planLabels } from '../../src/views/incidents/lifecycle.ts';
import { describeSuccesses } from '../../src/views/learning/format.ts';
import { api } from '../api/client.ts';
import { canApprove, useCurrentUser } from '../app/session.ts';
import { Diff } from '../components/diff.tsx';
import { FormDialog, type FormValues } from '../components/form-dialog.tsx';
import { LlmLabel, Status } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { LazyDetails, Section } from '../components/section.tsx';
import { useNowInstant } from '../components/time.tsx';
import { Message } from '../components/untrusted-text.tsx';
import { useDialog } from '../forms/dialog-host.tsx';
import { PassageList } from '../knowledge/citations.tsx';
import { DecisionView } from '../plan/decision-view.tsx';
import { PlanDetails } from '../plan/plan-view.tsx';
import { GeneratePlanButton } from '../review/incident-cards.tsx';
import { IncidentDraft } from '../runbooks/incident-draft.tsx';
import { getPlanContext, listPendingApprovals } from '../view-models/approvals.ts';
import { type Fix, findPage, listFixes } from '../view-models/fixes.ts';
import { toDisplayLine } from '../view-models/text.ts';

/** Lists the ways to fix an incident, except for the plans that wait for a decision in its header. */
export function FixesSection({ details }: { details: IncidentDetails }): ReactNode {
  const { incident } = details;
  const now = useNowInstant();
  const pending = new Set(listPendingApprovals(details, now).map(({ proposal }) => proposal));
  const fixes = listFixes(details, now).filter(({ proposal }) => !proposal || !pending.has(proposal.id));
  const page = findPage(details);
  const canPlan = canApprove(useCurrentUser());
  const client = useQueryClient();
  const openDialog = useDialog();
  const plan = async ({ id, replaces }: NonNullable<Fix['offer']>, { reason }: FormValues) => {
    if (replaces) {
      const body = { action: id, planHash: replaces.planHash };
      await api.call('select-alternative', { params: { approvalRequest: replaces.name }, body });
    } else await api.call('request-plan', { params: { incident: incident.id }, body: { type: 'plan', id, reason } });
    await client.invalidateQueries();
  };
  const open = ({ offer, title }: Fix) =>
    offer &&
    openDialog((onClose) => (
      <FormDialog
        title={controlLabels.plan}
        fields={offer.replaces ? [] : [{ name: 'reason', label: 'Reason' }]}
        submit={(values) => plan(offer, values)}
        onClose={onClose}
      >
        <strong>{toDisplayLine(title)}</strong>
        <span>The new plan waits for a user, and replaces the pending one, if there is one.</span>
      </FormDialog>
    ));
  return (
    <Section title={pending.size > 0 ? 'Other fixes' : 'Fixes'}>
      <ul className="mg-fixes" aria-label="Fixes">
        {fixes.length === 0 && !page && <li>Mendgate has not found {pending.size > 0 ? 'another' : 'a'} fix.</li>}
        {fixes.map((fix) => (
          <li key={fix.proposal?.id ?? fix.title}>
            <FixItem fix={fix} details={details} />
            {canPlan && fix.offer && (
              <Button ariaLabel={`${controlLabels.plan}: ${toDisplayLine(fix.title)}`} onClick={() => open(fix)}>
                {controlLabels.plan}
              </Button>
            )}
          </li>
        ))}
        {details.reasoning?.userFixes?.map((fix) => (
          <li key={`${fix.incident} ${fix.at}`}>
            <EarlierFix fix={fix} />
          </li>
        ))}
        {page && (
          <li>
            <PassageList passages={[page]} />
          </li>
        )}
        {isSettled(incident.status) && !incident.runbook && <IncidentDraft incident={incident} />}
      </ul>
      {canPlan && (
        <LazyDetails title="Plan again from new evidence">
          {() => <GeneratePlanButton incident={incident} />}
        </LazyDetails>
      )}
    </Section>
  );
}

function FixItem({ fix, details }: { fix: Fix; details: IncidentDetails }): ReactNode {
  const { title, note, proposal, isFromLlm, record } = fix;
  return (
    <div>
      <strong>
        <Message text={title} maxLength={1000} />
      </strong>{' '}
      {(isFromLlm || proposal?.plan.origin === 'llm') && <LlmLabel />}
      <Box color="text-body-secondary">
        {note && <Message text={note} maxLength={2000} />} {record && <TrackRecord record={record} />}
      </Box>
      {proposal && <PlanItem proposal={proposal} details={details} />}
    </div>
  );
}

/** Shows what a user ran in an earlier incident. Its command stays on that incident's page. */
const EarlierFix = ({
  fix: { title, ranBy = 'A user', resource, outcome, incident, diff },
}: {
  fix: UserFix;
}): ReactNode => (
  <div>
    <strong>
      <Message text={title} maxLength={1000} />
    </strong>
    <Box color="text-body-secondary">
      {toDisplayLine(`${ranBy} did this for ${formatResource(resource)}`)} in{' '}
      <RouterLink href={`/incidents/${encodeURIComponent(incident)}`}>an earlier incident</RouterLink>. Result:{' '}
      {attemptLabels[outcome].name}.
    </Box>
    {diff !== '' && <LazyDetails title="What changed">{() => <Diff diff={diff} label="Earlier change" />}</LazyDetails>}
  </div>
);

const TrackRecord = ({ record }: { record: Solution }): ReactNode => (
  <span>
    After this fix, earlier incidents {describeSuccesses(record, record.uses)}.{' '}
    {record.recent[0] && (
      <RouterLink href={`/incidents/${encodeURIComponent(record.recent[0].incident)}`}>See the last time</RouterLink>
    )}
  </span>
);

/** Says how the action of a pending plan has worked before. `proposal` is the ID of the plan's proposal. */
export function PendingTrackRecord({ details, proposal }: { details: IncidentDetails; proposal: string }): ReactNode {
  const record = listFixes(details, useNowInstant()).find((item) => item.proposal?.id === proposal)?.record;
  return record && <TrackRecord record={record} />;
}

function PlanItem({ proposal, details }: { proposal: Proposal; details: IncidentDetails }): ReactNode {
  const remediation = details.remediations.find((item) => item.proposal === proposal.id);
  const label = remediation ? getPlanLabel(remediation, proposal.plan, details.remediations) : planLabels.superseded;
  const context = getPlanContext(details, proposal);
  return (
    <>
      <Status label={label} />
      <LazyDetails title="Plan details">
        {() => (
          <div className="mg-stack">
            <DecisionView context={context} />
            <PlanDetails {...context} planHash={proposal.planHash} createdAt={proposal.createdAt} />
          </div>
        )}
      </LazyDetails>
    </>
  );
}
