import { type Callee, findCallee, isLocal } from './callees.ts';
import { type Component, type CurrentError, failsClients, isTroubled, type ObservedPath } from './components.ts';

/** The way from where a failure shows to the last workload that shows it. */
export interface Trail extends ObservedPath {
  /** The workloads that pass the failure on, from the outside in. */
  relays: readonly Component[];
  source: Component;
  /** The most telling error of the source. */
  error: CurrentError | undefined;
  /** What that error is about. It shows no trouble of its own. */
  callee: Callee | undefined;
  /** Set if requests are seen to fail or the errors are known to be new. An alert alone may be about something else. */
  hasImpact: boolean;
}

/** Follows the trouble on a path inwards for as long as it goes. Without any, it stays at the first workload. */
export function followTrail(path: ObservedPath): Trail | undefined {
  const { cluster, components } = path;
  const start = components.find(failsClients) ?? components.find(isTroubled) ?? components[0];
  if (start === undefined) return undefined;
  const visited = new Set([start]);
  let source = start;
  for (const current of visited) {
    source = current;
    const next = findNext(path, current, visited);
    if (next !== undefined) visited.add(next);
  }
  const named = source.errors.map((error) => ({
    error,
    callee: isLocal(error) ? undefined : findCallee(cluster, source, error),
  }));
  // One failed request often logs a general line beside the one with the reason.
  const { error, callee } = named.find((item) => item.callee || isLocal(item.error)) ?? named[0] ?? {};
  const hasImpact = [...visited].some((item) => failsClients(item) || item.errors.some(({ isNew }) => isNew));
  return { ...path, relays: [...visited].slice(0, -1), source, error, callee, hasImpact };
}

function findNext({ cluster }: ObservedPath, current: Component, visited: ReadonlySet<Component>) {
  const callees = current.errors.flatMap((error) => findCallee(cluster, current, error) ?? []);
  const named = callees.flatMap(({ component }) => component ?? []);
  // A proxy repeats the error of the workload behind it, so a local one counts only if no named dependency fails too.
  const hasOwnReason = callees.length > 0 || current.errors.some(isLocal);
  const candidates = new Set(hasOwnReason ? named : [...current.dependencies, ...current.consumers]);
  // A pooler or a proxy can stay quiet while its server fails.
  for (const item of candidates) if (!isTroubled(item)) for (const next of item.dependencies) candidates.add(next);
  const troubled = [...candidates].filter((item) => isTroubled(item) && !visited.has(item));
  return troubled.find((item) => failsClients(item) || item.errors.some(({ isNew }) => isNew)) ?? troubled[0];
}
