import type { Principal } from '../../../../contracts/auth/principal.ts';
import { isContainer } from '../../../../contracts/common/json.ts';
import { type AuditEntryDraft, type EventName, tenantLogId } from '../../../../contracts/incidents/audit-log.ts';
import { truncateText } from '../../../../text/text.ts';
import { describeCredential } from '../../../../views/auth/principal.ts';
import { type Difference, diffWhole } from '../../common/diff.ts';
import type { Ports } from '../../ports/ports.ts';
import type { Store } from '../../ports/storage.ts';
import { commit } from '../commit.ts';

/**
 * Appends an entry to the tenant's audit log, for work that is queued or takes several transactions. A change that is one
 * transaction passes its entry to `commit` instead.
 */
export async function recordChange(
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  { tenant, id }: Principal,
  event: EventName,
  subject: string,
  detail: AuditEntryDraft['detail'] = {},
): Promise<void> {
  await commit(store, { tenant, incident: tenantLogId }, async () => ({
    output: null,
    log: [{ at: clock.now(), actor: { kind: 'user', id }, event, subject, detail }],
  }));
}

/** Returns ports whose audit entries name the caller's credential, if someone other than the user may be holding it. */
export function attributeToCredential<P extends object>(ports: P, { credential }: Principal): P {
  if (credential === undefined || !('store' in ports)) return ports;
  if (credential.method !== 'service-token' && credential.issuedBy === undefined) return ports;
  const via = `${describeCredential(credential)} (${credential.id?.slice(0, 12)})`;
  return { ...ports, store: { ...(ports.store as Store), via } };
}

const maxChanges = 20;
const maxChangeLength = 300;
/** Redacting longer text is slow, and cutting it first could leave part of a secret. So only its length is shown. */
const maxRedactedLength = 4000;

/** Describes the first differences between two documents, as `path: old -> new`. */
export function describeChanges(before: unknown, after: unknown, redact: (text: string) => string): string[] {
  const changes = listChanges(before, after, []);
  const shown = changes
    .slice(0, maxChanges)
    .map((change) => truncateText(redact(formatChange(change)), maxChangeLength));
  return changes.length > maxChanges ? [...shown, `and ${changes.length - maxChanges} more`] : shown;
}

function listChanges(before: unknown, after: unknown, path: string[]): Difference[] {
  if (isContainer(before) && isContainer(after))
    return Object.keys({ ...before, ...after }).flatMap((key) => listChanges(before[key], after[key], [...path, key]));
  return diffWhole<never>(before, after, path);
}

function formatChange({ path, before, after }: Difference): string {
  const name = path.join('.');
  // The name tells whether the values are secret.
  if (name.length > maxRedactedLength) return `a field with a name of ${name.length} characters`;
  const format = (value: unknown) => {
    const text = JSON.stringify(value) ?? '(unset)';
    return text.length > maxRedactedLength ? `(${text.length} characters)` : text;
  };
  return `${name}: ${format(before)} -> ${format(after)}`;
}
