import type { Guardrails } from '../../contracts/config/settings.ts';
import { type ContainerState, isStopped } from '../../contracts/probes/observations.ts';
import type { ServiceFix } from '../../contracts/probes/report.ts';
import type { DockerStep } from '../../contracts/remediation/step.ts';
import { parseQuantity, quantityToNumber } from '../../shared/kubernetes/quantity.ts';
import { formatMebibytes } from '../../views/probes/report.ts';
import type { Action } from './action.ts';

/** One change to a container, as an approver sees it. Only a restart has no `undo`. */
interface ContainerChange {
  change: DockerStep['change'];
  title: string;
  undo?: string;
}

/** What an action would do to a container. */
export interface ContainerDraft {
  title: string;
  params: ServiceFix['params'];
  changes: ContainerChange[];
}

/** An action on a Docker container. It derives its parameters from the container, so a caller cannot choose them. */
interface ContainerAction extends Pick<Action, 'title' | 'risk'> {
  /** Returns undefined if the action does not apply to the container's state. */
  build(container: ContainerState, guardrails: Guardrails): ContainerDraft | undefined;
}

const start = ({ name, startedAt }: ContainerState): ContainerChange => ({
  change: { action: 'start', startedAt },
  title: `Start container ${name}`,
  undo: 'Stop the container.',
});

const restart = ({ name, startedAt }: ContainerState): ContainerChange => ({
  change: { action: 'restart', startedAt },
  title: `Restart container ${name}`,
});

const toDraft = ({ name, id }: ContainerState, change: ContainerChange): ContainerDraft => ({
  title: change.title,
  params: { container: name, id },
  changes: [change],
});

function raiseMemory(container: ContainerState, guardrails: Guardrails): ContainerDraft | undefined {
  const { id, name, memoryLimitBytes: before } = container;
  const max = quantityToNumber(parseQuantity(guardrails.maxMemoryLimit) ?? 0n);
  // A container without a limit ran out of the host's memory, so 0 stays 0.
  const after = Math.floor(Math.min(before * guardrails.memoryFactor, max));
  if (after <= before) return undefined;
  const [from, to] = [before, after].map(formatMebibytes);
  const update: ContainerChange = {
    change: { action: 'set-memory', before, after },
    title: `Set the memory limit of ${name} to ${to}`,
    undo: `Restore the limit of ${from}.`,
  };
  return {
    title: `Raise the memory limit of ${name} from ${from} to ${to}${isStopped(container) ? ' and start it' : ''}`,
    params: { container: name, id, memoryLimitBytes: after },
    changes: isStopped(container) ? [update, start(container)] : [update],
  };
}

/** The actions on containers. They are not in `actions`, because runbooks and API callers cannot name a container. */
export const containerActions: Record<Exclude<ServiceFix['action'], 'runbook.run'>, ContainerAction> = {
  'container.start': {
    title: 'Start a container',
    risk: 'low',
    build: (container) => (isStopped(container) ? toDraft(container, start(container)) : undefined),
  },
  'container.restart': {
    title: 'Restart a container',
    risk: 'medium',
    build: (container) => (container.status === 'running' ? toDraft(container, restart(container)) : undefined),
  },
  'container.set-memory': { title: "Raise a container's memory limit", risk: 'medium', build: raiseMemory },
};
