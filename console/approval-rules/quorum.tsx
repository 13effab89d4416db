import type { ReactNode } from 'react';
import { WorkflowSettings } from '../../src/contracts/config/settings.ts';
import { Risk } from '../../src/contracts/remediation/plan.ts';
import { FieldSection, numberField, type SettingForm } from '../settings/setting-form.tsx';

const riskLabels: Record<Risk, string> = {
  low: 'Low risk',
  medium: 'Medium risk',
  high: 'High risk',
  critical: 'Critical risk',
};
const Count = WorkflowSettings.shape.approvals.unwrap().valueType;
const singleApproverChoices = [
  { value: 'off', label: 'Off', description: 'A plan needs the required approvals, from users other than its author.' },
  { value: 'on', label: 'On', description: 'The only approver can approve any plan alone, including their own.' },
];

/** Edits how many approvals a plan needs. */
export const Quorum = (form: SettingForm<'workflow'>): ReactNode => (
  <FieldSection
    form={form}
    title="Required approvals"
    description="How many approvers or owners must approve a plan. Raising a number also applies to open requests and approved plans. A lower number applies to new requests."
    listFields={({ approvals, singleApprover }) => [
      ...Risk.options.map((risk) => numberField(risk, riskLabels[risk], approvals?.[risk] ?? 1, Count)),
      {
        name: 'single',
        label: 'Single-approver mode',
        description: 'For evaluating Mendgate alone. It applies only while one user can approve.',
        initial: singleApprover ? 'on' : 'off',
        choices: singleApproverChoices,
      },
    ]}
    toChanges={(values) => ({
      approvals: Object.fromEntries(Risk.options.map((risk) => [risk, Number(values[risk])])),
      singleApprover: values.single === 'on',
    })}
  />
);
