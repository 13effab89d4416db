import { forwardPrograms } from '../../../adapters/renderer/remote.ts';
import { createRenderer } from '../../../adapters/renderer/renderer.ts';
import { memoizePort } from './factory.ts';
import { createInvoker } from './invoke.ts';

/** Runs Helm and Kustomize in the `renderer` function, never next to this function's credentials. */
export const renderer = memoizePort((environment) =>
  createRenderer(forwardPrograms(createInvoker(() => environment('RENDERER'), 35))),
);
