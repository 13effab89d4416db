import { join } from 'node:path';

const root = join(import.meta.dirname, '..');

/** Paths of the deployment assets. `node tools/bundle-functions.ts` builds the functions. */
export const assetPaths = {
  root,
  functions: join(root, '.stack', 'functions'),
  console: join(root, '.stack', 'console'),
  layers: join(root, 'layers'),
  stateMachine: (name: string): string => join(root, 'statemachines', `${name}.asl.json`),
} as const;

/** Stands for the package's directory in a template, which must be the same on every machine. */
export const portableRoot = 'mendgate';

/** Path at which Lambda mounts the default configuration layer. */
export const defaultConfigMountPath = '/opt/default-config';
