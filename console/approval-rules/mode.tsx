import type { ReactNode } from 'react';
import { AutonomySettings, OperatingMode, type ResourceMatcher } from '../../src/contracts/learning/settings.ts';
import type { Field, FormValues } from '../components/form-dialog.tsx';
import { FieldSection, numberField, type SettingForm } from '../settings/setting-form.tsx';
import { SettingList } from '../settings/setting-list.tsx';
import { addOverride, formatMatcher, validateExactName } from '../view-models/setting-forms.ts';

const modes: Record<OperatingMode, { label: string; description: string }> = {
  assistant: {
    label: 'Assistant',
    description: 'Mendgate runs no plan. It suggests the commands to a user, and checks the result.',
  },
  supervised: {
    label: 'Supervised',
    description: 'A plan needs approval, unless a rule or earned autonomy waives it.',
  },
  autonomous: {
    label: 'Autonomous',
    description: 'A fix that has worked in the same cluster and namespace also runs without approval.',
  },
};

const modeField = (initial: OperatingMode): Field => ({
  name: 'mode',
  label: 'Mode',
  initial,
  choices: OperatingMode.options.map((value) => ({ value, ...modes[value] })),
});

const matcherLabels = { cluster: 'Cluster', namespace: 'Namespace', name: 'Resource name' };
const matcherKeys = ['cluster', 'namespace', 'name'] as const;

const listMatcherFields = (current: ResourceMatcher | undefined): Field[] =>
  matcherKeys.map((name) => ({
    name,
    label: matcherLabels[name],
    description: 'Leave it empty for all.',
    initial: current?.[name],
    validate: validateExactName,
  }));

/** Without any value, an exception would change the mode of everything. */
function listScopeFields(current: ResourceMatcher | undefined, edits: FormValues): Field[] {
  const isEmpty = matcherKeys.every((key) => !(edits[key] ?? current?.[key])?.trim());
  return listMatcherFields(current).map((field) => ({ ...field, required: isEmpty && field.name === 'namespace' }));
}

/** Edits the operating mode and its limits. */
export function Mode(form: SettingForm<'autonomy'>): ReactNode {
  const { shape } = AutonomySettings;
  return (
    <FieldSection
      form={form}
      title="Operating mode"
      listFields={({ mode, minConfidence, minSuccesses }) => [
        modeField(mode),
        numberField('minConfidence', 'Minimum confidence (0 to 1)', minConfidence, shape.minConfidence),
        numberField('minSuccesses', 'Times that a fix must have worked', minSuccesses, shape.minSuccesses),
      ]}
      toChanges={(values) => ({
        mode: values.mode,
        minConfidence: Number(values.minConfidence),
        minSuccesses: Number(values.minSuccesses),
      })}
    />
  );
}

/** Edits the places that have another operating mode. */
export const ModeExceptions = (form: SettingForm<'autonomy'>): ReactNode => (
  <SettingList<'autonomy', AutonomySettings['overrides'][number]>
    form={form}
    title="Exceptions to the mode"
    isOptional
    description="The first match replaces the operating mode."
    noun="exception"
    listItems={({ overrides }) => overrides}
    getName={formatMatcher}
    columns={{ 'Applies to': formatMatcher, Mode: (item) => modes[item.mode].label }}
    listFields={(item, edits) => [...listScopeFields(item, edits), modeField(item?.mode ?? 'supervised')]}
    toItem={(values) => ({ ...values, mode: OperatingMode.parse(values.mode) })}
    place={(others, item, _, index) =>
      index === undefined ? addOverride(others, item) : others.toSpliced(index, 0, item)
    }
    toChanges={(items) => ({ overrides: items })}
  />
);
