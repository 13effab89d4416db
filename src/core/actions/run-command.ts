import type * as z from 'zod';
import { isAwsResource } from '../../contracts/common/resource.ts';
import { Command, commandActionId } from '../../contracts/remediation/command.ts';
import { CommandStep } from '../../contracts/remediation/step.ts';
import type { Action } from './action.ts';

/** A model's command, as the guard has judged it. */
const JudgedCommand = CommandStep.pick({
  title: true,
  ref: true,
  effect: true,
  byUser: true,
  undo: true,
  loss: true,
  cautions: true,
}).extend({ command: Command });
export type JudgedCommand = z.infer<typeof JudgedCommand>;

/** Makes a step of a model's command. It is not in the catalog, because nobody else may supply its parameters. */
export const runCommand: Action<JudgedCommand> = {
  id: commandActionId,
  title: 'Run a command',
  risk: 'low',
  group: 'commands',
  rules: [],
  reads: [],
  params: JudgedCommand,
  build: (judged, { target }) => ({
    title: judged.title,
    solution: '',
    preview: '',
    writes: [],
    steps: [{ type: 'command', ...judged, source: 'llm', idempotent: false, writesBefore: 0 }],
    blastRadius: { workloads: 1, replicas: 0, services: [] },
    ...(isAwsResource(target) && { verification: { type: 'aws' } }),
  }),
};
