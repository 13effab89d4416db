import { type SettingName, settingSchemas } from '../../contracts/config/settings.ts';
import { assertValidGuardrails, assertValidPolicy } from '../approvals/policy-review/validate.ts';
import { assertValidRequestQueries } from '../execution/request-queries/parse.ts';
import { assertValidPatterns } from '../platform/common/secrets/own-patterns.ts';

/**
 * Checks the expressions, patterns and IDs in a setting that matches its schema.
 *
 * @throws MendgateError `InvalidInput` for the first problem.
 */
export function assertValidExpressions(name: SettingName, document: unknown): void {
  if (name === 'policy') assertValidPolicy(settingSchemas.policy.parse(document));
  if (name === 'guardrails') assertValidGuardrails(settingSchemas.guardrails.parse(document));
  if (name === 'masking') assertValidPatterns(settingSchemas.masking.parse(document));
  if (name === 'probes') assertValidRequestQueries(settingSchemas.probes.parse(document));
}
