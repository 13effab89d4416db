import type {
  Item,
  Key,
  Page,
  Store,
  TransactionResult,
  Write,
  WriteCondition,
} from '../../../../src/core/platform/ports/storage.ts';

const toCodePoints = (text: string): number[] => Array.from(text, (character) => character.codePointAt(0) ?? 0);

/** Code point order is equivalent to the UTF-8 byte order that the adapters use. */
function compareCodePoints(a: string, b: string): number {
  const left = toCodePoints(a);
  const right = toCodePoints(b);
  for (let i = 0; i < Math.min(left.length, right.length); i += 1) {
    const difference = (left[i] ?? 0) - (right[i] ?? 0);
    if (difference !== 0) return difference;
  }
  return left.length - right.length;
}

/** A minimal reference implementation for model-based tests. It does not enforce limits. */
export function createModelStore(): Store {
  const stored = new Map<string, Item>();
  const id = (key: Key): string => JSON.stringify([key.pk, key.sk]);
  const key = (write: Write): Key => ('put' in write ? write.put : 'remove' in write ? write.remove : write.check);
  const isConditionMet = (when: WriteCondition, found: Item | undefined): boolean =>
    when === 'absent' ? found === undefined : found?.rev === when;

  function page(sorted: Item[], limit: number | undefined, cursorAt: (item: Item) => string): Page {
    const items = structuredClone(sorted.slice(0, limit ?? sorted.length));
    const last = items.at(-1);
    return items.length < sorted.length && last !== undefined ? { items, cursor: cursorAt(last) } : { items };
  }

  return {
    async get(requestedKey) {
      return structuredClone(stored.get(id(requestedKey)));
    },
    async query({ pk, prefix = '', after, newestFirst = false, limit }) {
      const direction = newestFirst ? -1 : 1;
      const found = [...stored.values()]
        .filter((item) => item.pk === pk && item.sk.startsWith(prefix))
        .filter((item) => after === undefined || compareCodePoints(item.sk, after) * direction > 0)
        .sort((a, b) => compareCodePoints(a.sk, b.sk) * direction);
      return page(found, limit, (item) => item.sk);
    },
    async queryIndex({ list, range, newestFirst = false, limit, cursor }) {
      const direction = newestFirst ? -1 : 1;
      const toCursor = (item: Item): string => JSON.stringify([item.order, item.pk, item.sk]);
      const compare = (a: Item, b: Item): number =>
        (compareCodePoints(a.order ?? '', b.order ?? '') ||
          compareCodePoints(a.pk, b.pk) ||
          compareCodePoints(a.sk, b.sk)) * direction;
      const isInRange = ({ order = '' }: Item) =>
        !range || (compareCodePoints(order, range.from) >= 0 && compareCodePoints(order, range.to) <= 0);
      const found = [...stored.values()].filter((item) => item.list === list && isInRange(item)).sort(compare);
      const from = cursor === undefined ? 0 : found.findIndex((item) => toCursor(item) === cursor) + 1;
      return page(found.slice(from), limit, toCursor);
    },
    async write(writes): Promise<TransactionResult> {
      const refused = writes.flatMap((write, index) => {
        const found = structuredClone(stored.get(id(key(write))));
        return isConditionMet(write.when, found) ? [] : [{ index, current: found }];
      });
      if (refused.length > 0) return { ok: false, conflicts: refused };
      for (const write of writes) {
        if ('put' in write) stored.set(id(write.put), structuredClone(write.put));
        if ('remove' in write) stored.delete(id(write.remove));
      }
      return { ok: true };
    },
  };
}

/** Simulates an eventually consistent DynamoDB index: index reads do not see the last `lag` successful writes. */
export function withDelayedIndex(store: Store, lag: number): Store {
  const index = createModelStore();
  const pending: (readonly Write[])[] = [];
  return {
    get: (key) => store.get(key),
    query: (query) => store.query(query),
    queryIndex: (query) => index.queryIndex(query),
    async write(writes) {
      const written = await store.write(writes);
      if (!written.ok) return written;
      pending.push(structuredClone(writes));
      while (pending.length > lag) await index.write(pending.shift() ?? []);
      return written;
    },
  };
}
