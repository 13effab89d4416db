import Alert from '@cloudscape-design/components/alert';
import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Checkbox from '@cloudscape-design/components/checkbox';
import FormField from '@cloudscape-design/components/form-field';
import Input from '@cloudscape-design/components/input';
import Modal from '@cloudscape-design/components/modal';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Textarea from '@cloudscape-design/components/textarea';
import { useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { type ApprovalDetails, listUnconfirmed, toDecisionFields } from '../../src/contracts/api/approvals.ts';
import { parseTypedTime } from '../../src/shared/common/typed-time.ts';
import { getReviewedFields } from '../../src/shared/remediation/request.ts';
import { api } from '../api/client.ts';
import { useIncident } from '../api/queries.ts';
import { useNotifications } from '../app/notifications.tsx';
import type { FormValues } from '../components/form-dialog.tsx';
import { ErrorAlert } from '../components/section.tsx';
import { findRefusal, TimeZonePicker } from '../components/time-fields.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { FormProblem } from '../forms/form-problem.tsx';
import { useForm } from '../forms/use-form.ts';
import { useSubmit } from '../forms/use-submit.ts';
import { timeZone as browserTimeZone } from '../view-models/format.ts';
import { findRequestUpdate, type RequestUpdate } from '../view-models/request-updates.ts';
import { toDisplayLine } from '../view-models/text.ts';
import { DecisionView } from './decision-view.tsx';
import { getVerdictLabels, type Verdict } from './verdicts.ts';

interface DialogProps {
  /** The request as it was shown when the dialog opened. */
  approvalRequest: ApprovalDetails;
  verdict: Verdict;
  /** The signed token of the email through which the user came to this request. */
  link: string | undefined;
  onClose(): void;
}
const maxReasonLength = 2000;
const pollIntervalMs = 3000;

/** Confirms a decision on the plan that it shows. If the request changes, the user must review that first. */
export function DecisionDialog({ approvalRequest: opened, verdict, link, onClose }: DialogProps): ReactNode {
  const [approvalRequest, setRequest] = useState(opened);
  const client = useQueryClient();
  const { notify } = useNotifications();
  const form = useForm({ fields: [{ name: 'reason', label: 'Reason' }], submit }, { onClose });
  const { reason = '' } = form.typed;
  const [submitted, setSubmitted] = useState(false);
  const [chosenTime, setStartTime] = useState<string>();
  const [timeZone, setTimeZone] = useState(browserTimeZone);
  const [isAskedFirst, setAskedFirst] = useState(false);
  const isPlanApproval = verdict === 'approved' && approvalRequest.kind === 'plan_approval';
  // Another approver's schedule hides the field, which must then neither be sent nor block the button.
  const canSchedule = isPlanApproval && approvalRequest.schedule === undefined;
  const startTime = canSchedule ? chosenTime : undefined;
  const timeRefusal = startTime ? findRefusal(() => parseTypedTime(startTime, timeZone)) : undefined;
  const runAt = startTime && !timeRefusal ? parseTypedTime(startTime, timeZone) : undefined;
  const isBadTime = startTime !== undefined && (runAt === undefined || runAt <= new Date().toISOString());
  const labels = getVerdictLabels(approvalRequest, verdict);
  const tooLong = reason.length > maxReasonLength;
  const toConfirm = verdict === 'approved' ? listUnconfirmed(approvalRequest) : [];
  const [confirmed, setConfirmed] = useState<string[]>([]);
  const isUnconfirmed = toConfirm.some((text) => !confirmed.includes(text));
  const isApproval = toDecisionFields(verdict).verdict === 'approved';
  const details = useIncident(opened.incident, pollIntervalMs).data;
  const update = details && !form.isSaving ? findRequestUpdate(details, approvalRequest, isApproval) : undefined;
  async function submit(values: FormValues): Promise<void> {
    const { name, plan } = approvalRequest;
    const body = {
      ...toDecisionFields(verdict),
      ...getReviewedFields(approvalRequest),
      reason: values.reason,
      runAt,
      askBeforeRollback: isAskedFirst || undefined,
      confirm: toConfirm.length > 0 || undefined,
      link: name === opened.name ? link : undefined,
    };
    const { status, approvals, requiredApprovals } = await api
      .call('submit-decision', { params: { approvalRequest: name }, body })
      .finally(() => void client.invalidateQueries());
    notify({
      type: 'success',
      header: `${labels.success}: ${toDisplayLine(plan.title, 120)}`,
      content: isApproval && status === 'pending' && `${approvals} of ${requiredApprovals} approvals received.`,
    });
  }
  const decide = () => {
    setSubmitted(true);
    if (!tooLong && !isBadTime && !isUnconfirmed) form.submit();
  };
  function review(next: ApprovalDetails): void {
    setRequest(next);
    if (next.planHash !== approvalRequest.planHash) setConfirmed([]);
    form.clearError();
  }
  return (
    <Modal visible onDismiss={form.close} header={labels.title} closeAriaLabel="Close" size="large">
      <SpaceBetween size="m">
        {labels.description && <Box>{labels.description}</Box>}
        <DecisionView isInDialog context={approvalRequest} />
        {toConfirm.length > 0 && (
          <FormField
            label="Confirm separately"
            errorText={submitted && isUnconfirmed && 'Confirm each change, or reject the plan.'}
          >
            {toConfirm.map((text) => (
              <Checkbox
                key={text}
                checked={confirmed.includes(text)}
                onChange={({ detail }) =>
                  setConfirmed(detail.checked ? [...confirmed, text] : confirmed.filter((item) => item !== text))
                }
              >
                <InlineText text={text} maxLength={text.length} />
              </Checkbox>
            ))}
          </FormField>
        )}
        <Box variant="small">
          Plan hash <span className="mg-code">{approvalRequest.planHash.slice(0, 16)}…</span>
        </Box>
        <FormField
          label="Reason (optional)"
          description="Recorded with your name in the audit log."
          errorText={tooLong && `${reason.length - maxReasonLength} characters over the limit`}
          constraintText={`${reason.length} of ${maxReasonLength} characters`}
        >
          <Textarea value={reason} onChange={({ detail }) => form.edit({ reason: detail.value })} rows={2} />
        </FormField>
        {isPlanApproval && approvalRequest.plan.rollback !== undefined && !approvalRequest.askBeforeRollback && (
          <Checkbox checked={isAskedFirst} onChange={({ detail }) => setAskedFirst(detail.checked)}>
            Ask before a rollback, even if the plan makes things worse or a step fails
          </Checkbox>
        )}
        {canSchedule && (
          <StartTime
            value={startTime}
            error={isBadTime && (submitted || startTime !== '') && (timeRefusal ?? 'Enter a time in the future.')}
            onChange={setStartTime}
          >
            <TimeZonePicker value={timeZone} onChange={setTimeZone} />
          </StartTime>
        )}
        {update ? (
          <UpdateAlert {...update} onReview={review} />
        ) : (
          form.error && <FormProblem form={form} header="Failed to record the decision" />
        )}
        {/* A modal's footer would stay on the screen, ahead of what the approver has yet to read. */}
        <div className="mg-dialog-buttons">
          <Button variant="link" onClick={form.close} disabled={form.isSaving}>
            Cancel
          </Button>
          <Button
            variant="primary"
            onClick={decide}
            loading={form.isSaving}
            loadingText="Sending"
            disabled={update !== undefined}
          >
            {labels.button}
          </Button>
        </div>
      </SpaceBetween>
    </Modal>
  );
}

function UpdateAlert({
  header,
  text,
  next,
  onReview,
}: RequestUpdate & { onReview(next: ApprovalDetails): void }): ReactNode {
  const load = useSubmit({
    mutationFn: (approvalRequest: string) => api.call('get-approval', { params: { approvalRequest } }),
    onSuccess: onReview,
  });
  const action = next && (
    <Button loading={load.isPending} onClick={() => load.mutate(next.name)}>
      {next.label}
    </Button>
  );
  return (
    <div role="alert">
      <Alert type="warning" header={header} action={action}>
        <InlineText text={`${text} Your decision was not recorded.`} maxLength={1000} />
      </Alert>
      {load.error && <ErrorAlert header="The request could not be loaded" error={load.error} />}
    </div>
  );
}

interface StartTimeProps {
  /** A local date and time, or undefined to run now. */
  value: string | undefined;
  error: string | false;
  onChange(value: string | undefined): void;
  /** The picker of the time zone. */
  children: ReactNode;
}

function StartTime({ value, error, onChange, children }: StartTimeProps): ReactNode {
  return (
    <SpaceBetween size="xs">
      <Checkbox checked={value !== undefined} onChange={({ detail }) => onChange(detail.checked ? '' : undefined)}>
        Run later
      </Checkbox>
      {value !== undefined && (
        <FormField
          label="Start time"
          constraintText="If it cannot start within an hour of this time, it does not run. You can cancel until it starts."
          errorText={error}
        >
          <Input
            value={value}
            onChange={({ detail }) => onChange(detail.value)}
            nativeInputAttributes={{ type: 'datetime-local' }}
          />
        </FormField>
      )}
      {value !== undefined && <FormField label="Time zone">{children}</FormField>}
    </SpaceBetween>
  );
}
