import type { CommandStep } from '../../../contracts/remediation/step.ts';
import type { Executor } from './executor.ts';

/** Mendgate has no means to run a command of a model, so a user runs it. */
export const commandExecutor: Executor<CommandStep> = {
  dryRun: async () => ({ forward: { ok: false, message: 'only a user can run this command' } }),
  execute: async () => ({ outcome: 'refused', message: 'only a user can run this command' }),
};
