import type { TokenScope } from '../../contracts/auth/scopes.ts';

/** What each scope allows. A route names the scope that it needs in its `access`. */
export const scopeDescriptions: Readonly<Record<TokenScope, string>> = {
  read: 'Read and search what a viewer can',
  propose: 'Run diagnoses and submit plans for approval',
  incidents: 'Open, update and close incidents, and manage silences',
  knowledge: 'Add and remove knowledge documents',
  runbooks: 'Validate, draft and save runbooks, without activating them',
  executions: 'Start active runbooks, subject to the approval policy',
  services: 'Manage service manifests and start probe runs',
  settings: 'Replace the settings that do not affect what may run or who approves it',
  deployments: 'Report deployments, which are shown in the change history',
  configuration: 'Export the configuration and compare it with a file, without changing it',
};
