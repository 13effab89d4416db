// The fields in which a user picks a time, weekly times or a time zone.
import Checkbox from '@cloudscape-design/components/checkbox';
import Input from '@cloudscape-design/components/input';
import Select from '@cloudscape-design/components/select';
import SpaceBetween from '@cloudscape-design/components/space-between';
import type { ReactNode } from 'react';
import { MendgateError } from '../../src/contracts/common/errors.ts';
import { dayNames, type ZonedWeeklyWindow } from '../../src/contracts/common/weekly.ts';
import { parseTypedTime, parseWeekly } from '../../src/shared/common/typed-time.ts';
import { toSentence } from '../../src/text/text.ts';
import { formatWeeklyTimes } from '../../src/views/common/time.ts';
import { timeZone as browserTimeZone } from '../view-models/format.ts';
import type { ControlProps, Field } from './form-dialog.tsx';

/** Returns why a parser refuses its input, or undefined if it accepts it. */
export function findRefusal(parse: () => unknown): string | undefined {
  try {
    parse();
    return undefined;
  } catch (error) {
    if (error instanceof MendgateError) return `${toSentence(error.message)} ${error.hint}`;
    throw error;
  }
}

/** Returns a field with a picker of a date and time. Read it with `parseTypedTime`. */
export const timeField = (name: string, label: string, timeZone = browserTimeZone): Field => ({
  name,
  label,
  type: 'datetime-local',
  validate: (text) => findRefusal(() => parseTypedTime(text, timeZone)),
});

/** Returns the field for the weekly times of a silence, a freeze or a maintenance window. Read it with `parseWeekly`. */
export const weeklyField = (initial?: ZonedWeeklyWindow): Field => ({
  name: 'weekly',
  label: 'Repeat weekly',
  description: 'The days on which it starts. If the second time is not after the first, it is on the next day.',
  initial: initial && formatWeeklyTimes(initial),
  control: WeeklyPicker,
  validate: (text) => findRefusal(() => parseWeekly(text)) && 'Choose at least one day, and both times.',
});

/** The value is empty or as in `Sat,Sun 22:00-04:00`, where any part can still be missing. */
function WeeklyPicker({ value, onChange }: ControlProps): ReactNode {
  const [names = '', from = '', to = ''] = value.split(/[ -]/);
  const days = names.split(',').filter(Boolean);
  const change = (next: Partial<{ days: string[]; from: string; to: string }>) => {
    const text = `${(next.days ?? days).join()} ${next.from ?? from}-${next.to ?? to}`;
    onChange(text === ' -' ? '' : text);
  };
  const renderTime = (name: 'from' | 'to', label: string, time: string) => (
    <Input
      ariaLabelledby=""
      ariaLabel={label}
      controlId={`weekly-${name}`}
      nativeInputAttributes={{ type: 'time' }}
      // The picker has no 24:00, and midnight ends a window on the next day too.
      value={time === '24:00' ? '00:00' : time}
      onChange={({ detail }) => change({ [name]: detail.value })}
    />
  );
  return (
    <SpaceBetween direction="horizontal" size="s" alignItems="center">
      {dayNames
        .map((name) => ({ name, day: name.slice(0, 3) }))
        .map(({ name, day }) => (
          <Checkbox
            key={day}
            // Otherwise, the label of the field would be the name of every day.
            ariaLabelledby=""
            ariaLabel={name}
            controlId={`weekly-${day}`}
            checked={days.includes(day)}
            onChange={({ detail }) =>
              change({ days: detail.checked ? [...days, day] : days.filter((other) => other !== day) })
            }
          >
            {day}
          </Checkbox>
        ))}
      {renderTime('from', 'Weekly start', from)}
      <span>to</span>
      {renderTime('to', 'Weekly end', to)}
    </SpaceBetween>
  );
}

/** Returns the field for a time zone, which starts with the browser's. */
export const timeZoneField = (initial = browserTimeZone): Field => ({
  name: 'timeZone',
  label: 'Time zone',
  initial,
  control: TimeZonePicker,
});

/** A searchable list of time zones. */
export const TimeZonePicker = ({ value, onChange }: Pick<ControlProps, 'value' | 'onChange'>): ReactNode => (
  <Select
    options={[...new Set([value, 'UTC', ...Intl.supportedValuesOf('timeZone')])].map((name) => ({ value: name }))}
    selectedOption={{ value }}
    filteringType="auto"
    filteringAriaLabel="Find a time zone"
    onChange={({ detail }) => onChange(detail.selectedOption.value ?? value)}
  />
);
