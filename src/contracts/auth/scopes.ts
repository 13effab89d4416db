import * as z from 'zod';

/** What a service token may do. Every scope includes `read`. None can vote or manage access. */
export const TokenScope = z.enum([
  'read',
  'propose',
  'incidents',
  'knowledge',
  'runbooks',
  'executions',
  'services',
  'settings',
  'deployments',
]);
export type TokenScope = z.infer<typeof TokenScope>;

/** What each scope allows. A route names the scope that it needs in its `access`. */
export const scopeDescriptions: Readonly<Record<TokenScope, string>> = {
  read: 'Read and search what a viewer can',
  propose: 'Run diagnoses and submit plans for approval',
  incidents: 'Open, update and close incidents, and manage silences',
  knowledge: 'Add and remove knowledge documents',
  runbooks: 'Validate, draft and save runbooks, without activating them',
  executions: 'Start active runbooks, subject to the approval policy',
  services: 'Manage service manifests and start probe runs',
  settings: 'Replace settings, including the approval policy',
  deployments: 'Report deployments, which are shown in the change history',
};
