import * as z from 'zod';
import { AlertSource } from '../../contracts/alerts/alert.ts';
import { alertSources } from '../../contracts/alerts/sources.ts';
import { formatIssues, MendgateError } from '../../contracts/common/errors.ts';
import { parseTrustedJson } from '../../contracts/common/json.ts';
import { Policy } from '../../contracts/remediation/policy.ts';
import { actions } from '../../core/actions/registry.ts';
import { assertValidPolicy, warnOfBroadApproval } from '../../core/approvals/policy-review/validate.ts';
import { listCausesFixedBy } from '../../core/diagnosis/causes/derive.ts';
import { listKnownCauses } from '../../core/planning/cause-catalog.ts';

/**
 * Lists the causes, actions or alert sources that this build supports.
 *
 * @throws MendgateError `InvalidInput` for any other catalog name.
 */
export function getCatalog(name: string): { id: string; title: string; [field: string]: unknown }[] {
  switch (name) {
    case 'causes':
      return listKnownCauses().map((cause) => ({ ...cause }));
    case 'actions':
      return actions.map(({ id, title, risk, group, params }) => ({
        id,
        title,
        risk,
        group,
        executable: true,
        params: z.toJSONSchema(params, { io: 'input', unrepresentable: 'any' }),
        causes: listCausesFixedBy(id),
      }));
    case 'sources':
      return AlertSource.options.map((id) => ({
        id,
        title: alertSources[id].title,
        path: `/webhooks/${id}/:webhook`,
        auth: alertSources[id].auth.kind,
      }));
    default:
      throw new MendgateError('InvalidInput', `unknown catalog: ${name}`, 'Use causes, actions, sources or errors.');
  }
}

/**
 * Parses the JSON text of a setting.
 *
 * @throws MendgateError `InvalidInput`, listing the invalid fields.
 */
export function parseSetting<T>(schema: z.ZodType<T>, text: string): T {
  let value: unknown;
  try {
    value = parseTrustedJson(text);
  } catch (error) {
    throw new MendgateError('InvalidInput', `invalid JSON: ${(error as Error).message}`, 'Correct the file.');
  }
  const parsed = schema.safeParse(value);
  if (parsed.success) return parsed.data;
  throw new MendgateError('InvalidInput', formatIssues(parsed.error), 'Correct the listed fields.');
}

/** Makes the checks that saving a policy makes, and returns the warnings. Throws `InvalidInput` for a problem. */
export function checkPolicy(text: string): string[] {
  const policy = parseSetting(Policy, text);
  assertValidPolicy(policy);
  return warnOfBroadApproval(policy);
}
