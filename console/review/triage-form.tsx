import { useQueryClient } from '@tanstack/react-query';
import { type ReactNode, useState } from 'react';
import { Severity } from '../../src/contracts/alerts/alert.ts';
import {
  type Incident,
  IncidentCategory,
  type Triage,
  TriageCorrection,
} from '../../src/contracts/incidents/incident.ts';
import { hasEnded } from '../../src/contracts/incidents/lifecycle.ts';
import { Policy } from '../../src/contracts/remediation/policy.ts';
import { api } from '../api/client.ts';
import { useSetting } from '../api/queries.ts';
import { useIsShown } from '../app/features.ts';
import { isOwner, useCurrentUser } from '../app/session.ts';
import type { FormValues } from '../components/form-dialog.tsx';
import { useForm } from '../forms/use-form.ts';
import { parseTriageEdit, type ReviewValues, toTriageValues } from '../view-models/review.ts';
import { listReviewFields, type ReviewField, ReviewForm } from './review-form.tsx';

const noOverride = 'as the policy decides';
const { summary, likelyCause } = TriageCorrection.shape;
const list = { multiline: true, description: 'One per line' };

const listFields = (bands: readonly string[]): ReviewField[] => [
  { name: 'actionable', label: 'Result', options: ['actionable', 'false positive'] },
  { name: 'severity', label: 'Severity', options: Severity.options },
  { name: 'category', label: 'Category', options: IncidentCategory.options },
  ...(bands.length > 0 ? [{ name: 'band', label: 'Policy band', options: [noOverride, ...bands] }] : []),
  { name: 'summary', label: 'Summary', multiline: true, maxLength: summary.unwrap().maxLength },
  { name: 'likelyCause', label: 'Likely cause', multiline: true, maxLength: likelyCause.unwrap().maxLength },
  { name: 'affectedServices', label: 'Affected services', ...list },
  { name: 'recommendedActions', label: 'Recommended checks', ...list },
];

const parseEdit = (base: Triage, { band, _notes, ...values }: ReviewValues) => parseTriageEdit(base, values);

/** Lists the bands that the user may select. */
function useBands(): string[] {
  const canSkipApproval = isOwner(useCurrentUser());
  const bands = Policy.safeParse(useSetting('policy').data?.document).data?.bands ?? {};
  const isShown = useIsShown();
  if (!isShown('bands')) return [];
  return Object.entries(bands).flatMap(([name, flags]) => (canSkipApproval || flags.requires_approval ? name : []));
}

/** Confirms or corrects an incident's triage. With `onClose`, it is a dialog. */
export function TriageForm({
  incident,
  triage,
  onClose,
}: {
  incident: Incident;
  triage: Triage;
  onClose?(): void;
}): ReactNode {
  const client = useQueryClient();
  const bands = useBands();
  const params = { incident: incident.id };
  const toForm = (base: Triage) => ({
    base,
    version: JSON.stringify(base),
    fields: listReviewFields(listFields(bands), { ...toTriageValues(base), band: noOverride }),
    submit({ _notes: notes, band = noOverride }: FormValues, typed: ReviewValues) {
      const body = { triage: parseEdit(base, typed).changes, base, notes, ...(band !== noOverride && { band }) };
      return api.call('submit-triage-feedback', { params, body }).finally(() => client.invalidateQueries());
    },
  });
  async function reload() {
    const latest = (await api.call('get-incident', { params })).incident.triage;
    return latest && toForm(latest);
  }
  const [opened] = useState(triage);
  const form = useForm(toForm(opened), { reload, onClose });
  const { changes, issues } = parseEdit(form.definition.base, form.typed);
  const startsPlanning = incident.review !== undefined && changes.actionable !== false;
  return (
    <ReviewForm
      label="Triage review"
      description={describeEffect(incident, startsPlanning)}
      dialogTitle={onClose && 'Review triage'}
      form={form}
      issues={issues}
      submitLabel={startsPlanning ? 'Approve and generate plan' : 'Save triage'}
    />
  );
}

function describeEffect({ status, triage }: Incident, startsPlanning: boolean): string {
  if (startsPlanning)
    return 'Nothing is planned until the triage is approved. The policy then decides whether the plan needs approval.';
  if (!hasEnded(status))
    return 'A false positive is closed. Any other change withdraws pending plans and starts a new investigation.';
  return triage?.actionable
    ? 'The incident has ended, so a correction is only recorded.'
    : 'If you mark the incident as actionable, it is investigated again.';
}
