import type { Setting } from '../../contracts/api/settings.ts';
import { MendgateError } from '../../contracts/common/errors.ts';
import { Policy } from '../../contracts/remediation/policy.ts';
import { sanitizeLine } from '../../text/text.ts';
import { askToConfirm } from '../confirm.ts';
import { printStderr } from '../output/terminal.ts';
import type { Session } from '../session.ts';

/**
 * Replaces the version of a setting that was read, and prints the server's warnings. It first asks about the likely
 * mistakes that a policy would gain.
 *
 * @param text - The new document as JSON.
 * @param restore - The earlier version that `text` is, if it is one.
 */
export async function saveSetting(session: Session, current: Setting, text: string, restore?: number) {
  const { name, version } = current;
  // Nothing can be compared with an invalid policy, and its repair must not be held up.
  const newWarnings = name === 'policy' && !('problem' in current) ? await listNewWarnings(session, text) : [];
  if (newWarnings.length > 0) await confirmWarnings(session, newWarnings);
  const query = { allowUnknownNames: session.yes || newWarnings.length > 0 ? 'true' : undefined } as const;
  const request = { params: { name }, query, ifMatch: `"${version}"` };
  const saved = await (restore === undefined
    ? session.client.call('put-setting', { ...request, body: new Blob([text]) })
    : session.client.call('restore-setting', { ...request, body: { restore } }));
  for (const warning of saved.warnings ?? []) if (!newWarnings.includes(warning)) printWarning(warning);
  return saved;
}

/** Writes a warning of the server to stderr. */
export const printWarning = (warning: string): void => printStderr(`Warning: ${sanitizeLine(warning)}`);

/** Lists the likely mistakes that a draft has and the saved policy does not. Saving reports why a draft is invalid. */
export async function listNewWarnings({ client }: Session, text: string): Promise<string[]> {
  const policy = Policy.safeParse(parseValue(text)).data;
  if (policy === undefined) return [];
  const draft = await client.call('replay-policy', { body: { policy, limit: 1 } });
  if (draft.warnings.length === 0) return [];
  const saved = await client.call('replay-policy', { body: { limit: 1 } });
  return draft.warnings.filter((warning) => !saved.warnings.includes(warning));
}

async function confirmWarnings(session: Session, warnings: readonly string[]): Promise<void> {
  for (const warning of warnings) printWarning(warning);
  const hint = 'Nothing was changed. Correct the policy, or repeat the command with --yes.';
  if (!(await askToConfirm(session, 'Save the policy anyway?', hint)))
    throw new MendgateError('Unprocessable', 'the policy was not saved', hint);
}

/** Reads a text as JSON, or else returns it. */
export function parseValue(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}
