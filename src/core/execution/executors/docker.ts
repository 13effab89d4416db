import { MendgateError, toMendgateError } from '../../../contracts/common/errors.ts';
import { type ContainerState, isStopped } from '../../../contracts/probes/observations.ts';
import type { DockerStep } from '../../../contracts/remediation/step.ts';
import { hasRollback } from '../../../contracts/remediation/step.ts';
import { formatMebibytes } from '../../../views/probes/report.ts';
import { type ExecutionContext, type Executor, isResultUnknown, type StepResult } from './executor.ts';

type Change = DockerStep['change'];

const missing = 'the container was removed or replaced';
const refuse = (message: string): StepResult => ({ outcome: 'refused', message });

/** Changes a container. Docker has no conditional writes, so each change first checks the state that was approved. */
export const dockerExecutor: Executor<DockerStep> = {
  async dryRun({ container: id, change, effect }, { ports }) {
    const container = await ports.docker.inspect(id);
    const obstacle = container ? findObstacle(change, container) : missing;
    if (obstacle === undefined && ports.docker.isReadOnly)
      throw new MendgateError('Forbidden', 'this server may only read containers', 'Start it with --docker-executor.');
    const result = { ok: obstacle === undefined, message: obstacle ?? 'the container has the expected state' };
    return {
      forward: result,
      ...(hasRollback({ effect }) && { rollback: result }),
      warnings: change.action === 'set-memory' ? ['The new limit is lost when the container is recreated.'] : [],
      limitations: ['whether Docker accepts the request'],
    };
  },
  async observe({ container: id, change }, { ports, direction }) {
    const container = await ports.docker.inspect(id);
    if (container === undefined) return { is: 'stale', message: missing };
    if (direction === 'rollback') {
      const isUndone =
        change.action === 'set-memory' ? container.memoryLimitBytes === change.before : isStopped(container);
      return { is: isUndone ? 'applied' : 'waiting' };
    }
    if (isApplied(change, container)) return { is: 'applied' };
    const obstacle = findObstacle(change, container);
    return obstacle === undefined ? { is: 'waiting' } : { is: 'stale', message: obstacle };
  },
  execute: (step, context) => applyChange(step, step.change, context),
  async rollBack(step, context) {
    const { container: id, change } = step;
    const { ports, output } = context;
    if (output.changedByOthers === true) return { outcome: 'already_done', message: 'Mendgate made no change' };
    if (change.action === 'set-memory')
      return applyChange(step, { ...change, before: change.after, after: change.before }, context);
    const container = await ports.docker.inspect(id);
    if (container === undefined) return refuse(missing);
    if (isStopped(container)) return { outcome: 'already_done', message: 'the container is stopped' };
    // A manual start resets the count of automatic restarts.
    if (container.startedAt !== output.startedAt && container.restarts === 0)
      return refuse('someone else may have started the container');
    await ports.docker.control(id, 'stop');
    return { outcome: 'done', message: `stopped ${container.name}` };
  },
};

function isApplied(change: Change, container: ContainerState): boolean {
  if (change.action === 'set-memory') return container.memoryLimitBytes === change.after;
  return container.status === 'running' && container.startedAt !== change.startedAt;
}

function findObstacle(change: Change, container: ContainerState): string | undefined {
  if (isApplied(change, container)) return undefined;
  if (change.action === 'set-memory')
    return container.memoryLimitBytes === change.before ? undefined : 'someone else changed the memory limit';
  if (container.startedAt !== change.startedAt) return 'the container has run again since the plan was made';
  const hasExpectedStatus = change.action === 'start' ? isStopped(container) : container.status === 'running';
  return hasExpectedStatus ? undefined : `the container is ${container.status}`;
}

async function applyChange(
  { container: id, ref }: DockerStep,
  change: Change,
  { ports: { docker }, attempt }: ExecutionContext,
): Promise<StepResult> {
  const container = await docker.inspect(id);
  // The approver has seen the name, and not the ID.
  if (container?.name !== ref.name) return refuse(missing);
  if (isApplied(change, container)) {
    const output = { changedByOthers: attempt === 'first', startedAt: container.startedAt };
    return { outcome: 'already_done', message: 'the container already has this state', output };
  }
  const obstacle = findObstacle(change, container);
  if (obstacle !== undefined) return refuse(obstacle);
  try {
    await (change.action === 'set-memory'
      ? docker.setMemoryLimit(id, change.after)
      : docker.control(id, change.action));
  } catch (thrown) {
    const error = toMendgateError(thrown);
    // A restart can fail after it has stopped the container.
    if (isResultUnknown(error) || change.action === 'restart') throw error;
    return refuse(error.message);
  }
  if (change.action === 'set-memory')
    return {
      outcome: 'done',
      message: `set the memory limit of ${container.name} to ${formatMebibytes(change.after)}`,
    };
  const startedAt = (await docker.inspect(id))?.startedAt ?? null;
  return { outcome: 'done', message: `${change.action}ed ${container.name}`, output: { startedAt } };
}
