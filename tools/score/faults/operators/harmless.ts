import type { Application } from '../applications/application.ts';
import { type Change, isOverlapping } from '../change.ts';
import { getPodSpec, isServer, type Manifest } from '../manifests.ts';
import type { Random } from '../random.ts';
import { getContainerPath, setTo } from './fields.ts';
import { releaseUnchanged } from './releases.ts';

function listRoutineEdits(manifest: Manifest): Change[] {
  const edits = [setTo(manifest, ['metadata', 'annotations', 'example.com/owner'], 'team-blue')];
  if (manifest.kind === 'ConfigMap') edits.push(setTo(manifest, ['data', 'SUPPORT_CONTACT'], 'help@example.com'));
  const container = getPodSpec(manifest)?.containers[0];
  if (container === undefined || !isServer(manifest)) return edits;
  const path = getContainerPath(manifest);
  const millicores = Number.parseInt(container.resources?.requests?.cpu ?? '0', 10);
  const variable = { name: 'DEPLOY_REGION', value: 'eu-west-1' };
  return [
    ...edits,
    setTo(manifest, ['spec', 'template', 'metadata', 'labels', 'cost-center'], 'retail'),
    setTo(manifest, [...path, 'resources', 'requests', 'cpu'], `${millicores + 5}m`),
    container.env
      ? setTo(manifest, [...path, 'env', variable.name], variable)
      : setTo(manifest, [...path, 'env'], [variable]),
  ];
}

/** Lists everyday changes, which need no screening. They are used together with the harmless candidates. */
export function listRoutineChanges(application: Application): Change[] {
  const releases = application.programs.map((program) => releaseUnchanged(application, program));
  return [...application.manifests.flatMap(listRoutineEdits), ...releases];
}

/** Returns a function that takes harmless changes from a pool. They overlap neither each other nor the fixed ones. */
export function createChangePicker(pool: readonly Change[], fixed: readonly Change[], random: Random) {
  const taken = [...fixed];
  return (count: number, accepts: (change: Change) => boolean): Change[] => {
    const start = taken.length;
    for (const change of random.shuffle(pool))
      if (taken.length < start + count && accepts(change) && !taken.some((other) => isOverlapping(change, other)))
        taken.push(change);
    return taken.slice(start);
  };
}
