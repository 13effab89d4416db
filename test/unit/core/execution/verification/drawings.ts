import {
  type Indicator,
  type Measurement,
  ownRequestsId,
  type Rollout,
  type Verification,
} from '../../../../../src/contracts/remediation/verification.ts';
import { selectBefore } from '../../../../../src/core/execution/verification/timeline.ts';
import { recoverySettings } from '../../../../support/builders/measured-fix.ts';

const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' };
export const stepSeconds = 15;
export const maxSeconds = 4500;
const symbols: Record<string, Omit<Measurement, 'from' | 'to'>> = {
  '.': { is: 'good', value: 0, total: 100 },
  ',': { is: 'good', value: 0, total: 1 },
  _: { is: 'good', total: 0 },
  '~': { is: 'pending' },
  '?': { is: 'unknown' },
  s: { is: 'bad', value: 0.01, total: 100 },
  b: { is: 'bad' },
  F: { is: 'bad', value: 1, total: 100 },
};

/**
 * Draws an indicator. Each character is 15 seconds, `|` is the fix, and the last character goes on. A digit says how many
 * tenths fail, and `symbols` has the other characters.
 */
const draw =
  (id: string, kind: Indicator['kind'], defaults: Partial<Indicator> = {}) =>
  (drawing: string, fields: Partial<Indicator> = {}): Indicator => {
    const [before = '', after = ''] = drawing.split('|');
    const measurements = [...before, ...after.padEnd(maxSeconds / stepSeconds, after.at(-1))].map(
      (symbol, index): Measurement => {
        const from = (index - before.length) * stepSeconds;
        return {
          from,
          to: from + stepSeconds,
          ...(symbols[symbol] ?? { is: 'bad', value: Number(symbol) / 10, total: 100 }),
        };
      },
    );
    const common = { id, name: id, reader: id, kind, resource: cart, measurements };
    return { ...common, relation: 'affected', ...defaults, ...fields };
  };
export const requests = draw('requests', 'requests', { isWork: true });
export const caller = draw('caller', 'requests', { isWork: true, resource: { ...cart, name: 'web' } });
export const ownRequests = draw(ownRequestsId, 'requests', { isWork: true, windows: 3, lagSeconds: 30 });
export const probe = draw('probe', 'check', { isWork: true });
export const pods = draw('pods', 'availability');
export const errors = draw('errors', 'errors');
export const metric = draw('metric', 'metric', { lagSeconds: 300 });
export const backlog = draw('backlog', 'metric', { isWork: true });
export const alert = draw('alert', 'alert', { lagSeconds: 900 });
export const leak = draw('leak', 'trend');
export const control = draw('control', 'requests', { relation: 'control' });
export const neighbor = draw('neighbor', 'availability', { relation: 'neighbor' });
export const otherFault = draw('other fault', 'availability', { relation: 'other_fault' });

export type Options = Pick<Verification, 'hasBacklog' | 'otherFix' | 'releases'> & { rollout?: Partial<Rollout> };

/** Returns what has been measured some seconds after the fix. */
export const measureUntil = (seconds: number, indicators: Indicator[], { rollout, ...fields }: Options = {}) =>
  ({
    indicators: indicators.map((item) => ({ ...item, measurements: selectBefore(item.measurements, seconds) })),
    rollout: { is: 'complete', effectAt: 0, waitedSeconds: seconds, ...rollout },
    elapsedSeconds: seconds,
    settings: recoverySettings,
    ...fields,
  }) as Verification;
