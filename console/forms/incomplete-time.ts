// A browser reports a date without a time as an empty value, which an optional field would take for "none".
import type { SyntheticEvent } from 'react';

/** The value of a field whose picker is only partly filled in. */
export const incompleteTime = 'incomplete';

/** Returns the attributes of a picker of a date and time, which report when it is left partly filled in. */
export const toPickerAttributes = (onChange: (value: string) => void) => ({
  type: 'datetime-local',
  onBlur: ({ currentTarget }: SyntheticEvent<HTMLInputElement>) =>
    onChange(currentTarget.validity.badInput ? incompleteTime : currentTarget.value),
});
