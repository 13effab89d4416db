// What an edit takes away. A removal needs no source, but it can lift a restriction.
import { truncateText } from '../../../contracts/common/text.ts';
import type { SafetyWarning } from '../../../contracts/remediation/safety.ts';
import { isEvidentTypo } from '../../evidence/cluster/configuration/typos.ts';
import { redactText } from '../../platform/common/redaction.ts';
import { describeField, type FieldEdit, type OldToken, securitySetting } from './field-edits.ts';
import { splitName } from './tokens.ts';

const safetySetting = /\b(?:dry ?run|read ?only|safe\w*|sandbox|simulat\w+|test mode|maintenance)\b/;
const encryptedScheme = /^(?:(?:http|ws|grpc|redis|amqp|ldap|mqtt|ftp|smtp)s|sftp|ssh)$/i;
/** Directives and statuses that keep clients out. */
const barrier = /^(?:internal|bind|limit_\w+|40[13])$/;
const isPath = (text: string) => /^\/[\w./-]*$/.test(text);

/** Returns what an edit removes or replaces, if that looks like a matter of security or safety. */
export function findRestriction({ schema, settings, removed }: FieldEdit): string | undefined {
  const isSetting = settings.length > 0 || schema.endsWith('annotations.*');
  // The root contains every other path. Only a probe gives no access to it.
  const widened = removed.find(({ replacedBy }) => replacedBy?.text === '/' && !schema.endsWith('httpGet.path'));
  const token = widened ?? (isSetting ? removed.find(isRestrictive) : undefined);
  return token?.text ?? settings.find((name) => safetySetting.test(splitName(name)));
}

function isRestrictive({ text, type, setting, replacedBy }: OldToken): boolean {
  if (encryptedScheme.test(text)) return !encryptedScheme.test(replacedBy?.text ?? '');
  if (type === 'switch') return replacedBy?.type !== 'switch';
  if (barrier.test(text)) return true;
  // A host such as `auth` or a path such as `/users` is no setting.
  if (replacedBy?.type === type && (type !== 'word' || isPath(text))) return false;
  return [text, setting]
    .filter((name) => !isPath(name))
    .map(splitName)
    .some((name) => securitySetting.test(name) || safetySetting.test(name));
}

const maxWarningLength = 500;

/** Tells the approver which fields and words are gone after some edits. A corrected typo is not gone. */
export function warnOfRemovals(edits: readonly FieldEdit[]): SafetyWarning[] {
  const isLost = ({ text, type, replacedBy }: OldToken) =>
    replacedBy === undefined || (type === 'word' && !isEvidentTypo(text, replacedBy.text));
  const clauses = edits.flatMap((edit) => {
    const name = describeField({ ...edit, settings: edit.settings.slice(0, 1) });
    if (edit.after === undefined) return edit.before ? name : [];
    const lost = edit.settings.length > 0 ? edit.removed.filter(isLost) : [];
    // A word that is quoted without its setting could be a credential that redaction no longer recognizes.
    const visible = redactText(`${name}=${edit.before}`);
    const words = lost.map(({ text }) => (visible.includes(text) ? text : '…'));
    return words.length > 0 ? `"${words.join(' ')}" from ${name}` : [];
  });
  const message = truncateText(`this removes ${[...new Set(clauses)].join(', ')}`, maxWarningLength);
  return clauses.length > 0 ? [{ rule: 'removal', message }] : [];
}
