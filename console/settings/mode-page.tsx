import type { ReactNode } from 'react';
import { AutonomySettings, OperatingMode } from '../../src/contracts/learning/settings.ts';
import type { Field, FormValues } from '../components/form-dialog.tsx';
import { ResourceTable } from '../components/resource-table.tsx';
import { addOverride, formatMatcher, validateExactName } from '../view-models/setting-forms.ts';
import { FieldSection, numberField, type SettingForm, SettingFormPage } from './setting-form.tsx';

type Override = AutonomySettings['overrides'][number];

const modes: Record<OperatingMode, { label: string; description: string }> = {
  assistant: { label: 'Assistant', description: 'Mendgate drafts plans and runs none.' },
  supervised: {
    label: 'Supervised',
    description: 'A plan runs after approval, unless your policy or a grant waives it.',
  },
  autonomous: { label: 'Autonomous', description: 'A known fix runs without approval. Other plans still need it.' },
};

const modeField = (initial: OperatingMode): Field => ({
  name: 'mode',
  label: 'Mode',
  initial,
  choices: OperatingMode.options.map((value) => ({ value, ...modes[value] })),
});

const listFields =
  (current?: Override) =>
  (edits: FormValues): Field[] => [
    {
      name: 'cluster',
      label: 'Cluster',
      description: 'Leave it empty for all clusters.',
      initial: current?.cluster,
      validate: validateExactName,
    },
    {
      name: 'namespace',
      label: 'Namespace',
      initial: current?.namespace,
      validate: validateExactName,
      // Without any value, the exception would change the mode of everything.
      required: (['cluster', 'name'] as const).every((key) => !(edits[key] ?? current?.[key])?.trim()),
    },
    {
      name: 'name',
      label: 'Resource name',
      description: 'Leave it empty for all resources.',
      initial: current?.name,
      validate: validateExactName,
    },
    modeField(current?.mode ?? 'supervised'),
  ];
const toOverride = ({ mode, ...matcher }: FormValues): Override => ({ ...matcher, mode: OperatingMode.parse(mode) });

/** Edits the operating mode and its exceptions. */
export const ModePage = (): ReactNode => (
  <SettingFormPage
    name="autonomy"
    title="Operating mode"
    description="Guardrails, change freezes and the kill switch apply in every mode."
  >
    {(form) => {
      const { mode, minConfidence, minSuccesses, bands } = form.document;
      const { shape } = AutonomySettings;
      return (
        <>
          <FieldSection form={form} title="Default mode" fields={[modeField(mode)]} toChanges={(values) => values} />
          <Overrides {...form} />
          <FieldSection
            form={form}
            title="Limits of autonomy"
            description={`Autonomous mode waives approval only in these policy bands: ${bands.join(', ') || 'none'}.`}
            fields={[
              numberField('minSuccesses', 'Times that a fix must have worked', minSuccesses, shape.minSuccesses),
              numberField('minConfidence', 'Minimum confidence (0 to 1)', minConfidence, shape.minConfidence),
            ]}
            toChanges={(values) => ({
              minSuccesses: Number(values.minSuccesses),
              minConfidence: Number(values.minConfidence),
            })}
          />
        </>
      );
    }}
  </SettingFormPage>
);

const Overrides = ({ document: { overrides }, edit, refetch }: SettingForm<'autonomy'>): ReactNode => (
  <ResourceTable
    title="Exceptions"
    description="The first match replaces the default mode."
    empty="No exceptions"
    hint="Add one to try autonomous mode in a single namespace."
    query={{ data: overrides, error: null, refetch }}
    getName={formatMatcher}
    columns={{ 'Applies to': formatMatcher, Mode: ({ mode }) => modes[mode].label }}
    create={{
      'Add exception': edit({
        title: 'Add exception',
        fields: listFields(),
        toChanges: (values) => ({ overrides: addOverride(overrides, toOverride(values)) }),
      }),
    }}
    edit={(item) => ({
      Edit: edit({
        title: 'Save exception',
        fields: listFields(item),
        toChanges: (values) => ({ overrides: overrides.map((other) => (other === item ? toOverride(values) : other)) }),
      }),
      Remove: edit({
        title: 'Remove exception',
        note: `The next match or the default mode will apply to ${formatMatcher(item)}.`,
        toChanges: () => ({ overrides: overrides.filter((other) => other !== item) }),
      }),
    })}
  />
);
