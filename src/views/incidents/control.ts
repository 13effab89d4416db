import type { Control } from '../../contracts/incidents/control.ts';
import type { StopRequest } from '../../contracts/remediation/remediation.ts';
import { addPeriod } from '../../text/text.ts';

/** What the console and the CLI call each type of control. */
export const controlLabels = {
  roll_back: 'Roll back now',
  keep: 'Keep the change',
  undo: 'Undo this fix',
  plan: 'Plan this',
} as const satisfies Record<Control['type'], string>;

/** Says who stopped a verification, and why. */
export const describeStopRequest = ({ type, by, reason }: StopRequest): string =>
  addPeriod(`"${controlLabels[type]}" was chosen by ${by}${reason ? `: ${reason}` : ''}`);
