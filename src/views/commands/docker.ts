import type { DockerStep } from '../../contracts/remediation/step.ts';
import { describeStale, formatScript, formatWords, requireOutput } from './shell.ts';

/** Renders a change to a container or its undo. The test of the container's ID also fails on any other Docker host. */
export function renderDockerStep({ ref: { name }, container, change }: DockerStep, direction: 'forward' | 'rollback') {
  const inspect = (template: string) => formatWords('docker', 'container', 'inspect', '--format', template, name);
  const requireState = (template: string, ...expected: string[]) =>
    requireOutput(
      inspect(template),
      formatWords([container, ...expected].join(' ')),
      describeStale(`Container ${name}`),
    );
  if (change.action !== 'set-memory')
    return direction === 'forward'
      ? formatScript(
          requireState('{{.Id}} {{.State.StartedAt}}', change.startedAt),
          formatWords('docker', change.action, name),
        )
      : formatScript(requireState('{{.Id}}'), formatWords('docker', 'stop', name));
  const [from, to] = direction === 'forward' ? [change.before, change.after] : [change.after, change.before];
  // The limit of swap includes the memory, so it changes by the same amount. It is 0 if unset, and -1 if unlimited.
  const swap = `"$((swap > 0 ? swap - ${from} + ${to} : swap))"`;
  return formatScript(
    requireState('{{.Id}} {{.HostConfig.Memory}}', String(from)),
    `swap=$(${inspect('{{.HostConfig.MemorySwap}}')}) || exit`,
    `docker update --memory ${to} --memory-swap ${swap} ${formatWords(name)}`,
  );
}
