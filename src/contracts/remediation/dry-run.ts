import * as z from 'zod';

/** How a step was checked before its approval. Only with `server` and `git` was a change sent to an API server. */
export const DryRunMethod = z.enum(['server', 'git', 'aws', 'docker', 'runbook', 'skipped']);
export type DryRunMethod = z.infer<typeof DryRunMethod>;
