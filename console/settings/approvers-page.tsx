import type { ReactNode } from 'react';
import { WorkflowSettings } from '../../src/contracts/config/settings.ts';
import { Risk } from '../../src/contracts/remediation/plan.ts';
import { FieldSection, numberField, SettingFormPage } from './setting-form.tsx';

const riskLabels: Record<Risk, string> = {
  low: 'Low risk',
  medium: 'Medium risk',
  high: 'High risk',
  critical: 'Critical risk',
};
const Quorum = WorkflowSettings.shape.approvals.unwrap().valueType;
const singleApproverChoices = [
  { value: 'off', label: 'Off', description: 'A plan needs the required approvals, from users other than its author.' },
  { value: 'on', label: 'On', description: 'The only approver can approve any plan alone, including their own.' },
];

/** Edits how many approvals a plan needs. */
export function ApproversPage(): ReactNode {
  return (
    <SettingFormPage
      name="workflow"
      title="Approvers"
      description="Users with the role approver or owner can approve plans. Service tokens cannot."
    >
      {(form) => (
        <>
          <FieldSection
            form={form}
            title="Required approvals"
            description="How many users must approve a plan. A change does not affect open requests."
            fields={Risk.options.map((risk) =>
              numberField(risk, riskLabels[risk], form.document.approvals?.[risk] ?? 1, Quorum),
            )}
            toChanges={(values) => ({
              approvals: Object.fromEntries(Risk.options.map((risk) => [risk, Number(values[risk])])),
            })}
          />
          <FieldSection
            form={form}
            title="Single-approver mode"
            description="For evaluating Mendgate alone. It applies only while one user can approve."
            fields={[
              {
                name: 'single',
                label: 'Setting',
                initial: form.document.singleApprover ? 'on' : 'off',
                choices: singleApproverChoices,
              },
            ]}
            toChanges={({ single }) => ({ singleApprover: single === 'on' })}
          />
        </>
      )}
    </SettingFormPage>
  );
}
