import { openPrograms } from '../../../adapters/renderer/programs.ts';
import { servePrograms } from '../../../adapters/renderer/remote.ts';
import { keepActiveEvent } from '../../../shared/deployment/keep-active.ts';

/** Creates the handler that runs the programs of the function's layer, which Lambda mounts in /opt. */
export function createRendererHandler() {
  // The included layer has a directory for each program. One that replaces it has both in bin.
  const programs = openPrograms('/opt/bin:/opt/helm:/opt/kubectl');
  return async (event: { source?: unknown }): Promise<unknown> =>
    event.source === keepActiveEvent.source ? null : servePrograms(programs, event);
}
