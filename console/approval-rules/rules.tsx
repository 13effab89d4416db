import Alert from '@cloudscape-design/components/alert';
import ExpandableSection from '@cloudscape-design/components/expandable-section';
import type { ReactNode } from 'react';
import type { AutonomySettings } from '../../src/contracts/learning/settings.ts';
import { BandFlags, isAutomatic, type Policy, type PolicyCondition } from '../../src/contracts/remediation/policy.ts';
import { alwaysNeedsApproval } from '../../src/views/remediation/approval-reasons.ts';
import { listConditions } from '../../src/views/remediation/policy.ts';
import { type Field, splitChoices } from '../components/form-dialog.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { FieldSection, type SettingForm } from '../settings/setting-form.tsx';
import { SettingList } from '../settings/setting-list.tsx';
import { describeCondition } from '../view-models/conditions.ts';
import { describeOutcome, describeOverruling, listOutcomes } from '../view-models/setting-forms.ts';
import { conditionField } from './condition-field.tsx';

const describeVerdict = ({ bands }: Policy, band: string) =>
  isAutomatic(bands[band]) ? 'Approve automatically' : 'Ask for approval';

const outcomeField = (policy: Policy, rule: PolicyCondition | undefined): Field => ({
  name: 'outcome',
  label: 'Then',
  initial: rule && describeOutcome(policy, rule),
  required: true,
  choices: listOutcomes(policy, rule).map(({ label, description }) => ({ value: label, label, description })),
});

const AlwaysAsked = (): ReactNode => (
  <ExpandableSection headerText="What always needs approval">
    Whatever you set here, a user must approve if:
    <ul>
      {alwaysNeedsApproval.map((reason) => (
        <li key={reason}>{reason}</li>
      ))}
    </ul>
  </ExpandableSection>
);

/** Edits the conditions of the policy and their order, and says what overrules them. */
export function Rules({ form, autonomy }: { form: SettingForm<'policy'>; autonomy: AutonomySettings }): ReactNode {
  const policy = form.document;
  const overruling = describeOverruling(policy, autonomy);
  const warning = overruling && (
    <Alert type="warning">
      <InlineText text={overruling} maxLength={1000} />
    </Alert>
  );
  const minimum = `A plan with a confidence below ${autonomy.minConfidence} needs approval under any rule.`;
  return (
    <SettingList
      form={form}
      title="Rules"
      description={`A rule that always asks overrules all others. Otherwise, the first rule that matches decides. If none does: ${describeVerdict(policy, policy.defaultBand)}.`}
      notice={warning}
      note={warning || minimum}
      noun="rule"
      listItems={listConditions}
      getName={({ id }) => id}
      columns={{
        Rule: (rule) => `${policy.order.indexOf(rule.id) + 1}. ${rule.id}`,
        When: ({ when }) => describeCondition(when),
        Then: (rule) => describeOutcome(policy, rule),
      }}
      listFields={(rule, _, latest) => [
        {
          name: 'id',
          label: 'Name',
          initial: rule?.id,
          required: true,
          validate: (id) =>
            id.trim() !== rule?.id && latest.order.includes(id.trim()) ? 'Another rule has this name.' : undefined,
        },
        { ...conditionField(rule?.when ?? "plan.risk == 'low'"), required: true },
        outcomeField(latest, rule),
        {
          name: 'position',
          label: 'Position',
          description: 'A rule overrules those after it, unless they always ask.',
          initial: String(rule ? latest.order.indexOf(rule.id) + 1 : 1),
          options: Array.from({ length: latest.order.length + (rule ? 0 : 1) }, (_, index) => String(index + 1)),
        },
      ]}
      toItem={({ id = '', when = '', outcome }, rule, latest) => {
        const { band = '', mayBeWaived } = listOutcomes(latest, rule).find(({ label }) => label === outcome) ?? {};
        return { id, band, when, ...(mayBeWaived && { mayBeWaived }) };
      }}
      place={(others, rule, { position }) => others.toSpliced(Number(position) - 1, 0, rule)}
      toChanges={(conditions) => ({ conditions, order: conditions.map(({ id }) => id) })}
    >
      <AlwaysAsked />
    </SettingList>
  );
}

const flagLabels: Record<keyof BandFlags, string> = {
  can_auto_apply: 'Can run automatically',
  requires_approval: 'Requires approval',
  notification_required: 'Notifies approvers',
  rollback_required: 'Requires a rollback',
};
const flagNames = BandFlags.keyof().options;
const scopes = [
  { value: 'false', label: 'As the rules decide' },
  { value: 'true', label: 'For every plan' },
];

/** Edits the flags of each band, and what applies besides the rules. */
export function Bands(form: SettingForm<'policy'>): ReactNode {
  const toFlags = (checked: string[]) => Object.fromEntries(flagNames.map((flag) => [flag, checked.includes(flag)]));
  return (
    <FieldSection
      form={form}
      title="Bands"
      description="Each rule selects a band, and the band's flags decide."
      listFields={(policy) => [
        ...Object.entries(policy.bands).map(([label, flags]) => ({
          name: `bands.${label}`,
          label,
          initial: flagNames.filter((flag) => flags[flag]).join(),
          multiple: true,
          choices: flagNames.map((value) => ({ value, label: flagLabels[value] })),
        })),
        {
          name: 'band',
          label: 'If no rule matches',
          initial: policy.defaultBand,
          choices: Object.keys(policy.bands).map((value) => ({
            value,
            label: `${describeVerdict(policy, value)} (${value})`,
          })),
        },
        { name: 'all', label: 'Require approval', initial: `${policy.resolution_requires_approval}`, choices: scopes },
      ]}
      toChanges={(values, { bands }) => ({
        bands: Object.fromEntries(
          Object.keys(bands).map((name) => [name, toFlags(splitChoices(values[`bands.${name}`]))]),
        ),
        defaultBand: values.band,
        resolution_requires_approval: values.all === 'true',
      })}
    />
  );
}
