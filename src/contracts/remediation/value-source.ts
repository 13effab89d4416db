import * as z from 'zod';
import { nameSchema } from '../common/schema-names.ts';

/** Where a value in a plan comes from. Mendgate determines it: a model or a submitter cannot state it. */
export const ValueSource = z.enum([
  'history',
  'earlier',
  'state',
  'linked',
  'calculation',
  'estimate',
  'default',
  'typo',
  'human',
  'runbook',
  'alert',
  'submitter',
  'llm',
  'llm-target',
]);
export type ValueSource = z.infer<typeof ValueSource>;
nameSchema({ ValueSource }, 'Where a value in a plan comes from.');

/** The source of each parameter of an action, by name. */
export const ValueSources = z.record(z.string(), ValueSource);
export type ValueSources = z.infer<typeof ValueSources>;

/** Whether Mendgate derived the values from a source from the cluster or its history, so that nobody chose them. */
export const isFromCluster = (source: ValueSource): boolean =>
  ['history', 'state', 'linked', 'calculation', 'estimate', 'default', 'typo'].includes(source);

/**
 * Whether values from a source need no separate confirmation: a rule derived them, they are from just before the
 * blamed release or Mendgate's own write, or an activated runbook has them.
 */
export const isTrusted = (source: ValueSource): boolean => isFromCluster(source) || source === 'runbook';

/** Whether the resource itself has had the values from a source. */
export const isRestored = (source: ValueSource | undefined): boolean => source === 'history' || source === 'earlier';

/** Gives every parameter the same source. */
export const attributeValues = (params: object, source: ValueSource): ValueSources =>
  Object.fromEntries(Object.keys(params).map((name) => [name, source]));
