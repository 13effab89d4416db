import { type ErrorCode, MendgateError, toMendgateError } from '../../contracts/common/errors.ts';
import { isJsonEqual } from '../platform/common/json.ts';
import type { Change } from './diff.ts';
import { readSecrets, type SecretReader } from './plan.ts';
import type { Target } from './section.ts';
import { getSection } from './sections/registry.ts';

/** What became of a change. It was made unless it has an error. */
export interface ChangeResult {
  change: Change;
  error?: MendgateError;
  warnings: string[];
}

/** The refusals that another change can end, as when a namespace moves from one project to another. */
const refusals: ReadonlySet<ErrorCode> = new Set(['Conflict', 'Unprocessable', 'InvalidInput', 'NotFound']);

/**
 * Makes the changes of a plan. Each is a request of its own, and one that fails does not stop the others.
 *
 * @throws MendgateError `PreconditionFailed`, before any write, if one of the entries has changed since it was read.
 */
export async function applyChanges(
  target: Target,
  changes: readonly Change[],
  readSecret: SecretReader,
): Promise<ChangeResult[]> {
  await assertUnchanged(target, changes);
  const results = new Map<Change, ChangeResult>();
  const isOpen = (change: Change) => {
    const result = results.get(change);
    return result === undefined || (result.error !== undefined && refusals.has(result.error.code));
  };
  const makeAll = async (batch: readonly Change[]): Promise<void> => {
    const open = batch.filter(isOpen);
    for (const change of open)
      results.set(change, holdBack(change, [...results.values()]) ?? (await makeChange(target, change, readSecret)));
    if (open.some((change) => !isOpen(change))) await makeAll(open);
  };
  // An entry is written before those that name it, and is deleted after them.
  const isDeletion = ({ action }: Change) => action === 'delete';
  const ordered = [...changes.filter((change) => !isDeletion(change)), ...changes.filter(isDeletion).toReversed()];
  // A change of the caller's own user can end their session.
  const isOwn = ({ section, name }: Change) => section === 'users' && name === target.user;
  await makeAll(ordered.filter((change) => !isOwn(change)));
  await makeAll(ordered.filter(isOwn));
  return changes.flatMap((change) => results.get(change) ?? []);
}

async function assertUnchanged(target: Target, changes: readonly Change[]): Promise<void> {
  for (const [section, planned] of Map.groupBy(changes, (change) => change.section)) {
    const names = planned.map(({ name }) => name);
    const current = await getSection(section).read(target, names);
    const changed = planned.find(({ name, stored }) => !isJsonEqual(stored, current.get(name)));
    if (changed)
      throw new MendgateError(
        'PreconditionFailed',
        `${section}.${changed.name} has changed on the server since it was compared`,
        'Nothing was changed. Apply the configuration again, and review the new difference.',
      );
  }
}

/** A renamed entry must not be lost because its successor was refused. After a `Conflict`, the deletion makes room. */
function holdBack(change: Change, results: readonly ChangeResult[]): ChangeResult | undefined {
  const failed = results.find(
    ({ change: { section, action }, error }) =>
      section === change.section && action === 'create' && error !== undefined && error.code !== 'Conflict',
  );
  if (change.action !== 'delete' || failed === undefined) return undefined;
  const message = `it is kept, because ${change.section}.${failed.change.name} could not be created`;
  return { change, error: new MendgateError('Unprocessable', message, 'Correct that entry first.'), warnings: [] };
}

async function makeChange({ client }: Target, change: Change, readSecret: SecretReader): Promise<ChangeResult> {
  const { put, remove } = getSection(change.section);
  const { name, entry } = change;
  const stored = change.stored ?? undefined;
  const precondition = { ifMatch: stored?.etag, mustBeNew: change.stored === undefined };
  try {
    const context = { client, name, stored, precondition, secrets: await readSecrets(change, readSecret) };
    if (entry === undefined) await remove?.(context);
    const warnings = entry && (await put(entry, context));
    return { change, warnings: warnings?.filter((warning) => warning !== undefined) ?? [] };
  } catch (error) {
    return { change, error: toMendgateError(error), warnings: [] };
  }
}
