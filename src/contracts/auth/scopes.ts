import * as z from 'zod';
import type { SettingName } from '../config/settings.ts';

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
  'configuration',
]);
export type TokenScope = z.infer<typeof TokenScope>;

/** The settings that the `settings` scope may replace. Only a user may replace any other, including a future one. */
export const tokenSettings: readonly SettingName[] = [
  'diagnosis',
  'drafting',
  'history',
  'knowledge',
  'llm',
  'masking',
  'probes',
  'prompts',
  'suppression',
];

/** What the `configuration` scope allows besides `read`. None of these routes writes, or returns a secret. */
export const configurationReads: readonly string[] = [
  'get-channel',
  'get-credential',
  'get-evidence-source',
  'get-manifest',
  'get-setting-version',
  'get-webhook',
  'list-channels',
  'list-credentials',
  'list-evidence-sources',
  'list-users',
  'list-webhooks',
  'replay-policy',
];
