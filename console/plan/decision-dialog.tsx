import Box from '@cloudscape-design/components/box';
import Button from '@cloudscape-design/components/button';
import Checkbox from '@cloudscape-design/components/checkbox';
import FormField from '@cloudscape-design/components/form-field';
import Input from '@cloudscape-design/components/input';
import Modal from '@cloudscape-design/components/modal';
import SpaceBetween from '@cloudscape-design/components/space-between';
import Textarea from '@cloudscape-design/components/textarea';
import { type ReactNode, useState } from 'react';
import { type ApprovalDetails, type DecisionRequest, listUnconfirmed } from '../../src/contracts/api/approvals.ts';
import { parseInstant } from '../../src/contracts/common/time.ts';
import { InlineText } from '../components/untrusted-text.tsx';
import { timeZone } from '../view-models/format.ts';
import { DecisionView } from './decision-view.tsx';
import { getVerdictLabels, type Verdict } from './verdicts.ts';

/** What an approver enters besides the verdict. */
export type DecisionInputs = Pick<DecisionRequest, 'reason' | 'runAt' | 'askBeforeRollback'>;

interface DialogProps {
  approvalRequest: ApprovalDetails;
  verdict: Verdict;
  busy: boolean;
  /** Disables submission because the plan has changed, or a teammate has commented. */
  blocked: boolean;
  errorAlert: ReactNode;
  onDecide(inputs: DecisionInputs): void;
  onClose(): void;
}
const maxReasonLength = 2000;

/** Confirmation dialog with a plan summary and a field for the reason. */
export function DecisionDialog({
  approvalRequest,
  verdict,
  busy,
  blocked,
  errorAlert,
  onDecide,
  onClose,
}: DialogProps): ReactNode {
  const [reason, setReason] = useState('');
  const [submitted, setSubmitted] = useState(false);
  const [startTime, setStartTime] = useState<string>();
  const [isAskedFirst, setAskedFirst] = useState(false);
  const isPlanApproval = verdict === 'approved' && approvalRequest.kind === 'plan_approval';
  const runAt = parseInstant(startTime);
  const isBadTime = startTime !== undefined && (runAt === undefined || runAt <= new Date().toISOString());
  const labels = getVerdictLabels(approvalRequest, verdict);
  const tooLong = reason.length > maxReasonLength;
  const toConfirm = verdict === 'approved' ? listUnconfirmed(approvalRequest) : [];
  const [confirmed, setConfirmed] = useState<string[]>([]);
  const isUnconfirmed = toConfirm.some((text) => !confirmed.includes(text));
  const decide = () => {
    setSubmitted(true);
    if (tooLong || isBadTime || isUnconfirmed) return;
    onDecide({ reason: reason.trim() || undefined, runAt, askBeforeRollback: isAskedFirst || undefined });
  };
  return (
    <Modal visible onDismiss={onClose} header={labels.title} closeAriaLabel="Close" size="large">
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
          <Textarea value={reason} onChange={({ detail }) => setReason(detail.value)} rows={2} />
        </FormField>
        {isPlanApproval && approvalRequest.plan.rollback !== undefined && !approvalRequest.askBeforeRollback && (
          <Checkbox checked={isAskedFirst} onChange={({ detail }) => setAskedFirst(detail.checked)}>
            Ask before a rollback, even if the plan makes things worse or a step fails
          </Checkbox>
        )}
        {isPlanApproval && approvalRequest.schedule === undefined && (
          <StartTime
            value={startTime}
            isInvalid={isBadTime && (submitted || startTime !== '')}
            onChange={setStartTime}
          />
        )}
        {errorAlert}
        {/* A modal's footer would stay on the screen, ahead of what the approver has yet to read. */}
        <div className="mg-dialog-buttons">
          <Button variant="link" onClick={onClose} disabled={busy}>
            Cancel
          </Button>
          <Button variant="primary" onClick={decide} loading={busy} loadingText="Sending" disabled={blocked}>
            {labels.button}
          </Button>
        </div>
      </SpaceBetween>
    </Modal>
  );
}

interface StartTimeProps {
  /** A local date and time, or undefined to run now. */
  value: string | undefined;
  isInvalid: boolean;
  onChange(value: string | undefined): void;
}

function StartTime({ value, isInvalid, onChange }: StartTimeProps): ReactNode {
  return (
    <SpaceBetween size="xs">
      <Checkbox checked={value !== undefined} onChange={({ detail }) => onChange(detail.checked ? '' : undefined)}>
        Run later
      </Checkbox>
      {value !== undefined && (
        <FormField
          label={`Start time (${timeZone})`}
          constraintText="If it cannot start within an hour of this time, it does not run. You can cancel until it starts."
          errorText={isInvalid && 'Enter a time in the future.'}
        >
          <Input
            value={value}
            onChange={({ detail }) => onChange(detail.value)}
            nativeInputAttributes={{ type: 'datetime-local' }}
          />
        </FormField>
      )}
    </SpaceBetween>
  );
}
