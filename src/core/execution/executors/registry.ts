import type { PlanStep } from '../../../contracts/remediation/step.ts';
import { awsExecutor } from './aws.ts';
import { commandExecutor } from './command.ts';
import { dockerExecutor } from './docker.ts';
import type { Executor } from './executor.ts';
import { gitExecutor } from './git.ts';
import { keepExecutor } from './git-keep.ts';
import { createExecutor, deleteExecutor } from './kubernetes/create-delete.ts';
import { evictExecutor } from './kubernetes/evict.ts';
import { patchExecutor } from './kubernetes/patch.ts';
import { runbookExecutor } from './runbook.ts';

const executors: { [S in PlanStep as S['type']]: Executor<S> } = {
  'runbook.step': runbookExecutor,
  'kubernetes.patch': patchExecutor,
  'git.change': gitExecutor,
  'git.keep': keepExecutor,
  'kubernetes.create': createExecutor,
  'kubernetes.delete': deleteExecutor,
  'kubernetes.evict': evictExecutor,
  'docker.change': dockerExecutor,
  'aws.change': awsExecutor,
  command: commandExecutor,
};

/** Returns the executor for a step's type. */
export const getExecutor = (step: PlanStep): Executor<PlanStep> => executors[step.type];
