import type { ReactNode } from 'react';
import { dayNames, Freeze, formatPeriod } from '../../src/contracts/remediation/policy.ts';
import { type Field, type FormValues, splitChoices } from '../components/form-dialog.tsx';
import type { SettingForm } from '../settings/setting-form.tsx';
import { SettingList } from '../settings/setting-list.tsx';
import { describeCondition } from '../view-models/conditions.ts';
import { conditionField } from './condition-field.tsx';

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

function listFields(current: Freeze | undefined, edits: FormValues): Field[] {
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
    conditionField(current?.when),
  ];
}

const toWeekly = ({ days, from = '', to = '' }: FormValues) => ({ days: splitChoices(days).map(Number), from, to });

const toFreeze = ({ name = '', timeZone = '', start, end, when, ...values }: FormValues): Freeze => ({
  name,
  timeZone,
  start,
  end,
  when,
  ...(values.repeat === 'weekly' && { weekly: toWeekly(values) }),
  ...(values.allowApproved === 'true' && { allowApproved: true }),
});

/** Edits the freezes of the policy. */
export const Freezes = (form: SettingForm<'policy'>): ReactNode => (
  <SettingList
    form={form}
    title="Change freezes"
    description="Nothing is approved automatically during a freeze. Mendgate still investigates and plans."
    noun="freeze"
    items={form.document.freezes ?? []}
    getName={({ name }) => name}
    columns={{
      Name: ({ name }) => name,
      Period: formatPeriod,
      Effect: ({ allowApproved }) => effects[allowApproved ? 1 : 0]?.label,
      When: ({ when }) => describeCondition(when),
    }}
    listFields={listFields}
    toItem={toFreeze}
    toChanges={(freezes) => ({ freezes })}
  />
);

const formatWindow = (weekly: Freeze['weekly']) => formatPeriod({ weekly, timeZone: 'UTC' });

/** Edits the periods in which plans may start. */
export const Windows = (form: SettingForm<'workflow'>): ReactNode => (
  <SettingList
    form={form}
    title="Maintenance windows"
    description="If there are any, an approved or auto-approved plan waits for the next one. Times are in UTC."
    noun="window"
    items={form.document.windows}
    getName={formatWindow}
    columns={{ Period: formatWindow }}
    listFields={listWeeklyFields}
    toItem={toWeekly}
    toChanges={(windows) => ({ windows })}
  />
);
