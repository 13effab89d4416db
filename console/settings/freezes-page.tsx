import type { ReactNode } from 'react';
import { Freeze } from '../../src/contracts/remediation/policy.ts';
import { type Field, type FormValues, splitChoices } from '../components/form-dialog.tsx';
import { ResourceTable } from '../components/resource-table.tsx';
import { dayNames, formatFreeze } from '../view-models/setting-forms.ts';
import { SettingFormPage } from './setting-form.tsx';

const repeats = [
  { value: 'once', label: 'Once' },
  { value: 'weekly', label: 'Every week' },
];
const effects = [
  { value: 'false', label: 'No plan starts', description: 'Approved plans wait. Rollbacks still run.' },
  { value: 'true', label: 'Only approved plans start', description: 'Nothing is auto-approved.' },
];

const validateTime = (text: string) => (/^\d\d:\d\d$/.test(text.trim()) ? undefined : 'Write it like 20:00.');

/** A time input cannot hold 24:00, which is a valid end. */
const listWeeklyFields = (weekly: Freeze['weekly']): Field[] => [
  {
    name: 'days',
    label: 'Starts on',
    initial: weekly?.days.join(),
    required: true,
    multiple: true,
    choices: dayNames.map((label, day) => ({ value: String(day), label })),
  },
  { name: 'from', label: 'Start time', initial: weekly?.from ?? '00:00', required: true, validate: validateTime },
  {
    name: 'to',
    label: 'End time',
    description: 'If it is not after the start time, it is on the next day.',
    initial: weekly?.to ?? '24:00',
    required: true,
    validate: validateTime,
  },
];

const listFields =
  (current?: Freeze) =>
  (edits: FormValues): Field[] => {
    const repeat = current?.weekly ? 'weekly' : 'once';
    const isWeekly = (edits.repeat ?? repeat) === 'weekly';
    const bound = {
      type: 'datetime-local',
      required: !isWeekly,
      ...(isWeekly && { description: 'Optional.' }),
    } as const;
    return [
      { name: 'name', label: 'Name', initial: current?.name, required: true },
      { name: 'repeat', label: 'Repeats', initial: repeat, choices: repeats },
      ...(isWeekly ? listWeeklyFields(current?.weekly) : []),
      { ...bound, name: 'start', label: 'From', initial: current?.start },
      {
        ...bound,
        name: 'end',
        label: 'Until',
        initial: current?.end,
        validate: (end) => (end > (edits.start ?? current?.start ?? '') ? undefined : 'Choose a time after the start.'),
      },
      {
        name: 'timeZone',
        label: 'Time zone',
        initial: current?.timeZone ?? Intl.DateTimeFormat().resolvedOptions().timeZone,
        required: true,
        validate: (text) => Freeze.shape.timeZone.safeParse(text.trim()).error?.issues[0]?.message,
      },
      { name: 'allowApproved', label: 'Effect', initial: String(current?.allowApproved ?? false), choices: effects },
      {
        name: 'when',
        label: 'Condition',
        description: "A CEL expression, such as target.cluster == 'prod'. Leave it empty for all plans.",
        initial: current?.when,
      },
    ];
  };

const toFreeze = ({ repeat, days, from, to, allowApproved, ...rest }: FormValues) => ({
  ...rest,
  ...(repeat === 'weekly' && { weekly: { days: splitChoices(days).map(Number), from, to } }),
  ...(allowApproved === 'true' && { allowApproved: true }),
});

/** Edits the freezes of the policy. */
export const FreezesPage = (): ReactNode => (
  <SettingFormPage
    name="policy"
    title="Change freezes"
    description="Mendgate still investigates and plans during a freeze."
  >
    {({ document: { freezes = [] }, edit, refetch }) => (
      <ResourceTable
        title="Freezes"
        empty="No change freezes"
        hint="Add one for a launch, a holiday or every night."
        query={{ data: freezes, error: null, refetch }}
        getName={({ name }) => name}
        columns={{
          Name: ({ name }) => name,
          Period: formatFreeze,
          Effect: ({ allowApproved }) => effects[allowApproved ? 1 : 0]?.label,
          Condition: ({ when }) => when ?? 'All plans',
        }}
        create={{
          'Add freeze': edit({
            title: 'Add freeze',
            fields: listFields(),
            toChanges: (values) => ({ freezes: [...freezes, toFreeze(values)] }),
          }),
        }}
        edit={(item) => ({
          Edit: edit({
            title: 'Save freeze',
            fields: listFields(item),
            toChanges: (values) => ({ freezes: freezes.map((other) => (other === item ? toFreeze(values) : other)) }),
          }),
          Remove: edit({
            title: 'Remove freeze',
            note: `Plans that wait for the end of ${item.name} can then start.`,
            toChanges: () => ({ freezes: freezes.filter((other) => other !== item) }),
          }),
        })}
      />
    )}
  </SettingFormPage>
);
