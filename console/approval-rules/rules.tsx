import Alert from '@cloudscape-design/components/alert';
import type { ReactNode } from 'react';
import type { AutonomySettings } from '../../src/contracts/learning/settings.ts';
import {
  alwaysAsks,
  BandFlags,
  isAutomatic,
  listConditions,
  type Policy,
  type PolicyCondition,
} from '../../src/contracts/remediation/policy.ts';
import { type Field, splitChoices } from '../components/form-dialog.tsx';
import { InlineText } from '../components/untrusted-text.tsx';
import { FieldSection, type SettingForm } from '../settings/setting-form.tsx';
import { SettingList } from '../settings/setting-list.tsx';
import { describeCondition } from '../view-models/conditions.ts';
import { describeOverruling, explainBand } from '../view-models/setting-forms.ts';
import { conditionField } from './condition-field.tsx';

const describeBand = ({ bands }: Policy, band: string) =>
  `${isAutomatic(bands[band]) ? 'Approve automatically' : 'Ask for approval'} (${band})`;

function describeRule(policy: Policy, rule: PolicyCondition): string {
  if (alwaysAsks(policy, rule)) return `Always ask for approval (${rule.band})`;
  return `${describeBand(policy, rule.band)}${isAutomatic(policy.bands[rule.band]) ? '' : '; may be waived'}`;
}

const waiverField = (initial = false): Field => ({
  name: 'waiver',
  label: 'The approval',
  initial: `${initial}`,
  choices: [
    { value: 'false', label: 'Is always required' },
    {
      value: 'true',
      label: 'May be waived',
      description: 'An earlier rule, autonomy or an always-safe action can approve the plan.',
    },
  ],
});

const bandField = (policy: Policy, label: string, initial: string | undefined): Field => ({
  name: 'band',
  label,
  initial,
  required: true,
  choices: Object.keys(policy.bands).map((value) => ({
    value,
    label: describeBand(policy, value),
    description: explainBand(policy, value),
  })),
});

/** Edits the conditions of the policy and their order, and says what overrules them. */
export function Rules({ form, autonomy }: { form: SettingForm<'policy'>; autonomy: AutonomySettings }): ReactNode {
  const policy = form.document;
  const rules = listConditions(policy);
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
      description={`A rule that always asks overrules all others. Otherwise, the first rule that matches decides. If none does: ${describeBand(policy, policy.defaultBand)}. ${minimum}`}
      notice={warning}
      note={warning || minimum}
      noun="rule"
      items={rules}
      getName={({ id }) => id}
      columns={{
        Rule: (rule) => `${rules.indexOf(rule) + 1}. ${rule.id}`,
        When: ({ when }) => describeCondition(when),
        Then: (rule) => describeRule(policy, rule),
      }}
      listFields={(rule, { band = rule?.band }) => [
        {
          name: 'id',
          label: 'Name',
          initial: rule?.id,
          required: true,
          validate: (id) =>
            id.trim() !== rule?.id && policy.order.includes(id.trim()) ? 'Another rule has this name.' : undefined,
        },
        { ...conditionField(rule?.when ?? "plan.risk == 'low'"), required: true },
        bandField(policy, 'Then', rule?.band),
        ...(band && !isAutomatic(policy.bands[band]) ? [waiverField(rule?.mayBeWaived)] : []),
        {
          name: 'position',
          label: 'Position',
          description: 'A rule overrules those after it, unless they always ask.',
          initial: String(rule ? rules.indexOf(rule) + 1 : 1),
          options: Array.from({ length: rules.length + (rule ? 0 : 1) }, (_, index) => String(index + 1)),
        },
      ]}
      toItem={({ id = '', band = '', when = '', waiver }) => ({
        id,
        band,
        when,
        ...(waiver === 'true' && { mayBeWaived: true }),
      })}
      place={(others, rule, { position }) => others.toSpliced(Number(position) - 1, 0, rule)}
      toChanges={(conditions) => ({ conditions, order: conditions.map(({ id }) => id) })}
    />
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
  const policy = form.document;
  const bands = Object.entries(policy.bands);
  const toFlags = (checked: string[]) => Object.fromEntries(flagNames.map((flag) => [flag, checked.includes(flag)]));
  return (
    <FieldSection
      form={form}
      title="Bands"
      description="Each rule selects a band, and the band's flags decide."
      fields={[
        ...bands.map(([label, flags], index) => ({
          name: `flags${index}`,
          label,
          initial: flagNames.filter((flag) => flags[flag]).join(),
          multiple: true,
          choices: flagNames.map((value) => ({ value, label: flagLabels[value] })),
        })),
        bandField(policy, 'If no rule matches', policy.defaultBand),
        { name: 'all', label: 'Require approval', initial: `${policy.resolution_requires_approval}`, choices: scopes },
      ]}
      toChanges={(values) => ({
        bands: Object.fromEntries(bands.map(([name], index) => [name, toFlags(splitChoices(values[`flags${index}`]))])),
        defaultBand: values.band,
        resolution_requires_approval: values.all === 'true',
      })}
    />
  );
}
