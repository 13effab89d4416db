// A table is migrated in place. Each transaction also stores what it replaces, so that the migration can be undone.

import pMap from 'p-map';
import { MendgateError } from '../../../contracts/common/errors.ts';
import { copyAsJson } from '../../../contracts/common/json.ts';
import type { Replacement } from '../../../core/migrations/migrate.ts';
import type { Item, Key, Store, Write } from '../../../core/platform/ports/storage.ts';
import { hashJson } from '../../../core/platform/store/hash.ts';
import { queryAll } from '../../../core/platform/store/read.ts';
import { dataFormat } from '../../../shared/store/data-format.ts';

/** An earlier release undoes the migration of a later one when its deployment is rolled back, so this must not change. */
interface Entry {
  key: Key;
  before?: Item | undefined;
  /** The revision that the migration wrote. Absent if it deleted the item. */
  rev?: number | undefined;
}

/** The start of every partition key of the journal. */
export const journalPrefix = '*#MIGRATION#';
/** One partition takes at most 1,000 writes a second. */
const partitions = [...'0123456789abcdef'].map((digit) => journalPrefix + digit);
const pageSize = 200;
/** How many transactions are in progress at once. */
export const concurrency = 25;

/** The sort key starts with the kind of the item's own, so that the entries of one kind can be listed. */
function getEntryKey({ pk, sk }: Key): Key {
  const hash = hashJson([pk, sk]);
  return { pk: journalPrefix + hash.charAt(0), sk: `${sk.split('#')[0]?.slice(0, 30)}#${hash}` };
}

const readEntry = ({ body }: Item) => body as unknown as Entry;

/** Returns a view of the items as they were before the migration. */
export const openOriginal = (store: Store): Pick<Store, 'get'> => ({
  async get(key) {
    // The entry is read last, because the item can be replaced between the two reads.
    const item = await store.get(key);
    const entry = await store.get(getEntryKey(key));
    return entry ? readEntry(entry).before : item;
  },
});

/**
 * Applies replacements together with their entries. An item that is written a second time keeps its first original.
 *
 * @returns False if an item has changed since it was read.
 */
export async function writeWithJournal(store: Store, replacements: readonly Replacement[]): Promise<boolean> {
  const entries = await pMap(replacements, async ({ write, before }): Promise<Write> => {
    const { pk, sk } = 'put' in write ? write.put : (before as Item);
    const stored = await store.get(getEntryKey({ pk, sk }));
    const original = stored ? readEntry(stored).before : before;
    const entry: Entry = { key: { pk, sk }, before: original, rev: 'put' in write ? write.put.rev : undefined };
    const body = copyAsJson(entry) as Item['body'];
    const put = { ...getEntryKey({ pk, sk }), type: 'MIGRATION', v: dataFormat, rev: (stored?.rev ?? 0) + 1, body };
    return { put, when: stored?.rev ?? 'absent' };
  });
  return (await store.write([...replacements.map(({ write }) => write), ...entries])).ok;
}

/** Reads the items with a kind of sort key, such as `OUTBOX#`, that the migration has written. */
export async function listWritten(store: Store, prefix: string): Promise<Item[]> {
  const entries = (await Promise.all(partitions.map((pk) => queryAll(store, pk, prefix)))).flat();
  const items = await pMap(entries, (entry) => store.get(readEntry(entry).key), { concurrency });
  return items.filter((item) => item !== undefined);
}

/**
 * Deletes the journal, and with `undo` restores each item that nothing has changed since.
 *
 * @returns False if time ran out first. Another call continues.
 */
export async function emptyJournal(store: Store, action: 'undo' | 'keep', isOutOfTime: () => boolean) {
  for (const pk of partitions) {
    for (;;) {
      const { items } = await store.query({ pk, limit: pageSize });
      if (items.length === 0) break;
      await pMap(items, (item) => removeEntry(store, item, action), { concurrency });
      if (isOutOfTime()) return false;
    }
  }
  return true;
}

async function removeEntry(store: Store, item: Item, action: 'undo' | 'keep'): Promise<void> {
  const removal: Write = { remove: { pk: item.pk, sk: item.sk }, when: item.rev };
  if (action === 'undo' && (await store.write([buildUndo(readEntry(item)), removal])).ok) return;
  await store.write([removal]);
}

function buildUndo({ key, before, rev }: Entry): Write {
  if (before !== undefined) return { put: { ...before, rev: (rev ?? 0) + 1 }, when: rev ?? 'absent' };
  if (rev !== undefined) return { remove: key, when: rev };
  throw new MendgateError(
    'Internal',
    `the journal entry of ${key.pk} ${key.sk} is empty`,
    'This is a bug in Mendgate.',
  );
}
