import { formatOptionValue, type StoredSource } from '../../contracts/diagnosis/evidence-sources.ts';

/** Formats a source's options as `NAME=VALUE` pairs. */
export const formatSourceOptions = ({ config: { type: _, ...options } }: Pick<StoredSource, 'config'>): string =>
  Object.entries(options)
    .map(([name, value]) => `${name}=${formatOptionValue(value)}`)
    .join(' ');

/** Formats the incidents that a source is used for. */
export const formatSourceScope = ({ project, clusters }: StoredSource): string =>
  [project && `project ${project}`, clusters && `cluster ${clusters.join(', ')}`].filter(Boolean).join('; ') ||
  'all incidents';
