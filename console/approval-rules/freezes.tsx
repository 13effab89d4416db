import type { ReactNode } from 'react';
import type { Freeze } from '../../src/contracts/remediation/policy.ts';
import { parseWeekly } from '../../src/shared/common/typed-time.ts';
import { formatWeekly } from '../../src/views/common/time.ts';
import { describeFreezeTimes } from '../../src/views/remediation/policy.ts';
import type { Field, FormValues } from '../components/form-dialog.tsx';
import { timeField, timeZoneField, weeklyField } from '../components/time-fields.tsx';
import type { SettingForm } from '../settings/setting-form.tsx';
import { SettingList } from '../settings/setting-list.tsx';
import { describeCondition } from '../view-models/conditions.ts';
import { conditionField } from './condition-field.tsx';

const effects = [
  { value: 'false', label: 'No plan starts', description: 'Approved plans wait. Rollbacks still run.' },
  { value: 'true', label: 'Only approved plans start', description: 'Nothing is auto-approved.' },
];

/** Lists the fields of a freeze. */
export function listFreezeFields(current: Partial<Freeze> | undefined, edits: FormValues): Field[] {
  const weekly = weeklyField(current?.weekly);
  const isWeekly = Boolean((edits.weekly ?? weekly.initial)?.trim());
  const timeZone = edits.timeZone ?? current?.timeZone;
  const bound = { required: !isWeekly, ...(isWeekly && { description: 'Optional.' }) };
  const until = timeField('end', 'Until', timeZone);
  return [
    { name: 'name', label: 'Name', initial: current?.name, required: true },
    weekly,
    { ...timeField('start', 'From', timeZone), ...bound, initial: current?.start },
    {
      ...until,
      ...bound,
      initial: current?.end,
      validate: (end) =>
        end > (edits.start ?? current?.start ?? '') ? until.validate?.(end) : 'Choose a time after the start.',
    },
    timeZoneField(current?.timeZone),
    { name: 'allowApproved', label: 'Effect', initial: String(current?.allowApproved ?? false), choices: effects },
    conditionField(current?.when),
  ];
}

/** Reads those fields. */
export const toFreeze = ({ name = '', timeZone = '', start, end, when, ...values }: FormValues): Freeze => ({
  name,
  timeZone,
  start,
  end,
  when,
  weekly: values.weekly === undefined ? undefined : parseWeekly(values.weekly),
  ...(values.allowApproved === 'true' && { allowApproved: true }),
});

/** Edits the freezes of the policy. */
export const Freezes = (form: SettingForm<'policy'>): ReactNode => (
  <SettingList
    form={form}
    title="Change freezes"
    isOptional
    description="During a freeze, nothing is approved automatically, and approved plans wait unless it lets them start. Mendgate still investigates and plans."
    noun="freeze"
    listItems={({ freezes = [] }) => freezes}
    getName={({ name }) => name}
    columns={{
      Name: ({ name }) => name,
      Period: describeFreezeTimes,
      Effect: ({ allowApproved }) => effects[allowApproved ? 1 : 0]?.label,
      When: ({ when }) => describeCondition(when),
    }}
    listFields={listFreezeFields}
    toItem={toFreeze}
    toChanges={(freezes) => ({ freezes })}
  />
);

/** Edits the periods in which plans may start. */
export const Windows = (form: SettingForm<'workflow'>): ReactNode => (
  <SettingList
    form={form}
    title="Maintenance windows"
    isOptional
    description="If there are any, an approved or auto-approved plan waits for the next one."
    noun="window"
    listItems={({ windows }) => windows}
    getName={formatWeekly}
    columns={{ Period: formatWeekly }}
    listFields={(weekly) => [
      { ...weeklyField(weekly), required: true },
      timeZoneField(weekly && (weekly.timeZone ?? 'UTC')),
    ]}
    toItem={({ weekly = '', timeZone }) => parseWeekly(weekly, timeZone)}
    toChanges={(windows) => ({ windows })}
  />
);
